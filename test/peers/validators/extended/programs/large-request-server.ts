// Serves each schema of large-requests.ts as a method, with the Zod in the folder `process.argv[2]`.
// Sends its port to its parent, and answers each message with the CPU seconds that it has used.
import { createRequire } from "node:module";
import { join } from "node:path";
import { createServer, service, unary } from "pipit";
import type * as Zod from "zod";
import type * as ZodMini from "zod/mini";
import { largeRequests } from "../large-requests.ts";

const require = createRequire(join(process.argv[2] as string, "package.json"));
const z = require("zod") as typeof Zod;
const rows = Object.values(largeRequests(z, require("zod/mini") as typeof ZodMini));
// On a busy machine, one validation can outlast the default wait for a ping.
const server = createServer({ limits: { keepaliveTimeoutMs: 3_600_000 } });
for (const [index, [schema]] of rows.entries())
  server.handle(service(`test.Row${index}`, { send: unary(schema() as Zod.ZodType, z.null()) }), { send: () => null });
process.on("disconnect", () => process.exit());
process.on("message", () => {
  const { user, system } = process.cpuUsage();
  process.send?.((user + system) / 1e6);
});
process.send?.((await server.listen({ host: "127.0.0.1" })).port);
