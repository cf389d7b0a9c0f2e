import type { Implementation } from "pipit";
import type { Posts } from "./contract.ts";
import type { Account, Db } from "./db.ts";
import { getPost, ownPost } from "./helpers.ts";

type Needs = { user: Account; db: Db };

export const handlers: Implementation<typeof Posts, Needs> = {
  get: ({ id }, ctx) => getPost(ctx, id),
  add: ({ title }, ctx) => ctx.db.add(title, ctx.user.id),
  rename: ({ id, title }, ctx) => ctx.db.save({ ...ownPost(ctx, id), title }),
  remove: ({ id }, ctx) => ctx.db.remove(id),
};
