import { service, unary } from "pipit";
import * as z from "zod";

declare module "pipit" {
  interface MethodMeta {
    role: "member" | "admin";
  }
}
const meta = { role: "member" } as const;

const id = z.number();
const title = z.string().min(1);
const Post = z.object({ id, title: z.string(), author: z.string() });

export const Posts = service("blog.Posts", {
  get: unary(z.object({ id }), Post, { idempotency: "safe", meta }),
  add: unary(z.object({ title }), Post, { meta }),
  rename: unary(z.object({ id, title }), Post, { meta }),
  remove: unary(z.object({ id }), z.boolean(), { meta: { role: "admin" } }),
});
