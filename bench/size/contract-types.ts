import { serverStream, service, unary } from "pipit";

type Id = { id: number };
type Post = { id: number; title: string; createdAt: Date };

export const Posts = service("blog.Posts", { get: unary<Id, Post>(), watch: serverStream<Id, Post>() });
