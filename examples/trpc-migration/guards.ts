import { RpcError } from "pipit";
import { type Account, db } from "./db.ts";

type Call = { user: Account | undefined };

// publicProcedure
export function anyone({ user }: Call) {
  return { db, user };
}

// protectedProcedure and adminProcedure
export function signedIn(call: Call) {
  const { user, ...ctx } = anyone(call);
  if (!user) throw new RpcError("unauthenticated", "Sign in first");
  return { ...ctx, user };
}
