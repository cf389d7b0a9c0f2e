import { service, unary } from "pipit";
import * as z from "zod";

declare module "pipit" {
  interface Roles {
    admin: true;
  }
}

const id = z.number();
const title = z.string().min(1);
const Post = z.object({ id, title: z.string(), author: z.string() });

export const Posts = service("blog.Posts", {
  get: unary(z.object({ id }), Post, { idempotency: "safe", access: "public" }),
  add: unary(z.object({ title }), Post, { access: "user" }),
  rename: unary(z.object({ id, title }), Post, { access: "user" }),
  remove: unary(z.object({ id }), z.boolean(), { access: ["admin"] }),
});
