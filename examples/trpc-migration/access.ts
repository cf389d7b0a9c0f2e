import type { IdentifyRequest } from "pipit";
import { Posts } from "./contract.ts";
import { userOf } from "./db.ts";
import { allow, checkRole } from "./roles.ts";

allow(Posts, {
  get: "member",
  add: "member",
  rename: "member",
  remove: "admin", // adminProcedure
});

export function identify({ method, metadata }: IdentifyRequest) {
  const user = userOf(metadata.text("authorization"));
  if (user) checkRole(method, user.isAdmin ? ["member", "admin"] : ["member"]);
  return user;
}
