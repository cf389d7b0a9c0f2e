import { createServer } from "pipit";
import { httpHandler } from "pipit/http";
import { Posts } from "./contract.ts";
import { db, userOf } from "./db.ts";
import { fromTrpcErrors } from "./errors.ts";
import { handlers } from "./handlers.ts";

export const server = createServer({
  identify({ metadata }) {
    const user = userOf(metadata.text("authorization"));
    return user && { ...user, roles: user.isAdmin ? ["admin"] : [] };
  },
  publicMethods: ["declared"],
  context: () => ({ db }),
})
  .use(fromTrpcErrors)
  .handle(Posts, handlers);

export const rpc = httpHandler(server, { flushHeaders: true });
