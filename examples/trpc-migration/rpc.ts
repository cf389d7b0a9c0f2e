import { createServer } from "pipit";
import { httpHandler } from "pipit/http";
import { identify } from "./access.ts";
import { Posts } from "./contract.ts";
import { fromTrpcErrors } from "./errors.ts";
import { handlers } from "./handlers.ts";

export const server = createServer({
  identify,
  publicMethods: [[Posts, "get"]],
})
  .use(fromTrpcErrors)
  .handle(Posts, handlers);

export const rpc = httpHandler(server, { flushHeaders: true });
