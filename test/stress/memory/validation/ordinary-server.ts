/** A server with default options for ordinary-shapes.ts, whose application holds 100 MB. */
import { createServer, i32, service, unary } from "pipit";
import { http } from "pipit/http";
import { reportToParent } from "../report-to-parent.ts";
import { shapes } from "./ordinary-shapes.ts";

const ownData = Array.from({ length: 100_000 }, () => new Array<number>(125).fill(0));

// On a busy machine, one validation can make the server shed the next call.
const server = createServer({ overloadProtection: false });
for (const [name, [schema]] of Object.entries(shapes))
  server.handle(service(name, { save: unary(schema as typeof i32, i32) }), { save: () => ownData.length });
reportToParent((await server.listen({ host: "127.0.0.1", transport: http() })).port);
