import { initTRPC, TRPCError } from "@trpc/server";
import * as z from "zod";
import { db, userOf } from "./db.ts";
import { getPost, ownPost } from "./helpers.ts";

export const createContext = ({ req }: { req: Request }) => ({
  db,
  user: userOf(req.headers.get("authorization") ?? ""),
});
const t = initTRPC.context<typeof createContext>().create();

const publicProcedure = t.procedure;
const protectedProcedure = publicProcedure.use(({ ctx: { user }, next }) => {
  if (!user) throw new TRPCError({ code: "UNAUTHORIZED" });
  return next({ ctx: { user } });
});
const adminProcedure = protectedProcedure.use(({ ctx, next }) => {
  if (!ctx.user.isAdmin) throw new TRPCError({ code: "FORBIDDEN" });
  return next();
});

const id = z.number();
const title = z.string().min(1);

export const appRouter = t.router({
  posts: {
    get: publicProcedure.input(z.object({ id })).query(({ input, ctx }) => getPost(ctx, input.id)),
    add: protectedProcedure
      .input(z.object({ title }))
      .mutation(({ input, ctx }) => ctx.db.add(input.title, ctx.user.id)),
    rename: protectedProcedure
      .input(z.object({ id, title }))
      .mutation(({ input, ctx }) => ctx.db.save({ ...ownPost(ctx, input.id), title: input.title })),
    remove: adminProcedure.input(z.object({ id })).mutation(({ input, ctx }) => ctx.db.remove(input.id)),
  },
});
