import type { Implementation } from "pipit";
import type { Posts } from "./contract.ts";
import type { Account } from "./db.ts";
import { anyone, signedIn } from "./guards.ts";
import { getPost, ownPost } from "./helpers.ts";

// The last argument names the public methods, whose user may be undefined.
type Handlers = Implementation<typeof Posts, { user: Account }, "get">;

export const handlers: Handlers = {
  get({ id }, call) {
    const ctx = anyone(call);
    return getPost(ctx, id);
  },
  add({ title }, call) {
    const ctx = signedIn(call);
    return ctx.db.add(title, ctx.user.id);
  },
  rename({ id, title }, call) {
    const ctx = signedIn(call);
    return ctx.db.save({ ...ownPost(ctx, id), title });
  },
  remove({ id }, call) {
    const ctx = signedIn(call);
    return ctx.db.remove(id);
  },
};
