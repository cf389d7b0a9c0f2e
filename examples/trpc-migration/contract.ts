import { service, unary } from "pipit";
import * as z from "zod";

const id = z.number();
const title = z.string().min(1);
const Post = z.object({ id, title: z.string(), author: z.string() });

export const Posts = service("blog.Posts", {
  get: unary(z.object({ id }), Post, { idempotency: "safe" }),
  add: unary(z.object({ title }), Post),
  rename: unary(z.object({ id, title }), Post),
  remove: unary(z.object({ id }), z.boolean()),
});
