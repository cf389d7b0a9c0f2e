/** A server at default options for the protocol named in its argument. Prints its port. */
import { setTimeout as sleep } from "node:timers/promises";
import { createClient, createServer } from "pipit";
import { atClient, atServer, emptyRows, manyMessages, transports } from "./small-heap-contract.ts";

const { create, streams } = transports[process.argv[2] as string] as (typeof transports)[string];
/** Long enough for the other messages to arrive. If they take longer, the test proves less, but does not fail. */
const holdMs = 200;
const options = { timeoutMs: 120_000 };

async function countSlowly(items: AsyncIterable<{ rows: unknown[] }>): Promise<{ count: number }> {
  let count = 0;
  for await (const { rows } of items) {
    if (count === 0) await sleep(holdMs);
    count += rows.length;
  }
  return { count };
}

const server = createServer().handle(atServer.Store, {
  async hold(request) {
    await sleep(holdMs);
    return { count: request.rows.length };
  },
  make: ({ count }) => emptyRows(count),
  fetch: async (count): Promise<{ count: number }> => ({
    count: (await client.service(atClient.Store).make(count, options)).rows.length,
  }),
  save: ({ users }) => ({ count: users.length }),
});
if (streams) {
  server.handle(atServer.Streams, {
    upload: countSlowly,
    async *download({ count }) {
      for (let i = 0; i < manyMessages; i++) yield emptyRows(count);
    },
    fetchSlowly: (count): Promise<{ count: number }> =>
      countSlowly(client.service(atClient.Streams).download(count, options)),
  });
}
const { port } = await server.listen({ host: "127.0.0.1", transport: create() });
const client = createClient({ target: `127.0.0.1:${port}`, transport: create() });
console.log(port);
process.stdin.resume().on("end", () => process.exit());
