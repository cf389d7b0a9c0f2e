import { date, serverStream, service, string, struct, u32, unary } from "pipit";

const Id = struct({ id: u32 });
const Post = struct({ id: u32, title: string, createdAt: date });

export const Posts = service("blog.Posts", { get: unary(Id, Post), watch: serverStream(Id, Post) });
