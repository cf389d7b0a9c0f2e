import { TRPCError } from "@trpc/server";
import type { Account, Db } from "./db.ts";

export function getPost(ctx: { db: Db }, id: number) {
  const post = ctx.db.find(id);
  if (!post) throw new TRPCError({ code: "NOT_FOUND", message: "No such post" });
  return post;
}

export function ownPost(ctx: { db: Db; user: Account }, id: number) {
  const post = getPost(ctx, id);
  if (post.author !== ctx.user.id) throw new TRPCError({ code: "FORBIDDEN", message: "Not your post" });
  return post;
}
