import assert from "node:assert/strict";
import { test } from "node:test";
import { testSimulatedFreezes } from "@pipit/nodes/freeze-tests";
import { createClient, createServer } from "pipit";
import { fakeClock, memory, seededRandom, simulatedNetwork } from "pipit/testing";
import { api } from "../test/api.ts";
import { serveStore } from "./serve-store.ts";
import { Table } from "./table.ts";

testSimulatedFreezes(api, async () => {
  const clock = fakeClock();
  const network = simulatedNetwork({ clock, random: seededRandom(1), latencyMs: 1, jitterMs: 3 });
  const nodes = await Promise.all(
    ["a", "b", "c"].map(async (id) => ({
      id,
      host: network.host(id),
      table: await Table.open(":memory:", id, () => Math.floor(clock.now())),
    })),
  );
  // Replication without a connection: changes take 5 ms, and wait while the receiver is frozen.
  for (const from of nodes) {
    from.table.onChange = () => {
      for (const { host, table } of nodes.filter((node) => node !== from)) {
        const batch = from.table.changes(table.progress(from.id));
        if (batch !== undefined)
          host.clock.after(5, () => table.merge(batch.rows, { peer: from.id, next: batch.next }));
      }
    };
  }
  return {
    clock,
    network,
    nodes: nodes.map(({ host, table }) => ({ host, serve: (server) => serveStore(server, table, host.clock) })),
  };
});

/** A node that is not connected to any other. */
async function isolatedNode(id: string, clock: ReturnType<typeof fakeClock>) {
  const table = await Table.open(":memory:", id, () => Math.floor(clock.now()));
  const [server, transport] = [createServer({ clock }), memory()];
  serveStore(server, table, clock);
  await server.listen({ transport });
  return { table, client: createClient({ target: transport.address, transport, clock }) };
}

test("a write wins over one that another node acknowledged just before and has not replicated yet", async () => {
  const clock = fakeClock(1000);
  const [a, b] = [await isolatedNode("a", clock), await isolatedNode("b", clock)];
  await clock.runUntil(api.put(b.client, "row", "first").then(() => api.put(a.client, "row", "last")));
  a.table.merge([b.table.get("row")!]);
  assert.equal(a.table.get("row")?.value, "last");
});

test("simultaneous writes share a transaction and keep their order, and an invalid one fails alone", async () => {
  const clock = fakeClock();
  const { table, client } = await isolatedNode("a", clock);
  let transactions = 0;
  table.onChange = () => void (transactions += 1);
  const invalid = assert.rejects(api.put(client, "row", "\0"), { code: "invalid_argument" });
  const writes = Array.from({ length: 100 }, (_, i) => api.put(client, "row", `${i}`));
  await clock.runUntil(Promise.all([invalid, ...writes]));
  assert.equal(transactions, 1);
  assert.equal(table.get("row")?.value, "99");
});
