// Serves each row of a library as a service. Its arguments are those of `rowsOf`.
import { createServer, i32, service, unary } from "pipit";
import { reportToParent } from "../../../../stress/memory/report-to-parent.ts";
import { type Library, rowsOf } from "../libraries.ts";

// On a busy machine, one validation can outlast the default wait for a ping.
const server = createServer({ limits: { keepaliveTimeoutMs: 3_600_000 } });
for (const [index, [createSchema]] of Object.values(
  rowsOf(process.argv[2] as Library, process.argv[3] as string),
).entries()) {
  const schema = createSchema() as typeof i32;
  server.handle(service(`test.Row${index}`, { send: unary(schema, i32) }), { send: () => 1 });
}
reportToParent((await server.listen({ host: "127.0.0.1" })).port);
