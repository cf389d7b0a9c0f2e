// `npm run bench -- http [TABLE…] [OPTIONS]`: a server's CPU time over HTTP. README.md has the options.
//
// - `calls`: JSON calls over HTTP/1.1 and HTTP/2, beside node:http, Fastify, Hono, Connect and tRPC.
// - `lists`: lists of database rows, beside tRPC, oRPC and Hono.
import { calls } from "./http/calls.ts";
import { lists } from "./http/rows/table.ts";
import { runTables } from "./support/command.ts";
import { moveToClientCore } from "./support/processes.ts";

moveToClientCore();
await runTables({ calls, lists });
