/** A server with default options for contracts.ts, on the native protocol or on HTTP, as its argument says. */
import { setTimeout as sleep } from "node:timers/promises";
import { createServer, tcp } from "pipit";
import { http } from "pipit/http";
import { reportToParent } from "../report-to-parent.ts";
import { idsOf, imports } from "./contracts.ts";

// On a busy machine, one validation can outlast the default wait for a ping.
const server = createServer({ limits: { keepaliveTimeoutMs: 600_000 } });
const count = ({ items }: { readonly items: readonly unknown[] }): number => items.length;
for (const contract of imports) server.handle(contract, { insert: count, embeddings: count, series: count });

let [running, mostRunning] = [0, 0];
let database: Promise<void> | undefined;

/** Waits long enough for other requests to arrive. If they take longer, the test proves less, but does not fail. */
async function isKnown(): Promise<boolean> {
  mostRunning = Math.max(mostRunning, ++running);
  await (database ??= sleep(300).then(() => (database = undefined)));
  return running-- > 0;
}

server.handle(idsOf(isKnown), {
  send: () => mostRunning,
  async upload(items) {
    for await (const _ of items);
    return mostRunning;
  },
});
const transport = process.argv[2] === "http" ? http() : tcp();
reportToParent((await server.listen({ host: "127.0.0.1", transport })).port);
