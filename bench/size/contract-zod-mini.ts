import { serverStream, service, unary } from "pipit";
import * as z from "zod/mini";

const Id = z.object({ id: z.int() });
const Post = z.object({ id: z.int(), title: z.string(), createdAt: z.date() });

export const Posts = service("blog.Posts", { get: unary(Id, Post), watch: serverStream(Id, Post) });
