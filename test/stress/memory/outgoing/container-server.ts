/**
 * A server that believes itself to be in a container of 512 MiB. Arguments: protocol, socket path, cache size in MiB, and
 * whether every reply is a cached file.
 */
import { once } from "node:events";
import { createServer as createHost } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { createServer } from "pipit";
import { httpHandler } from "pipit/http";
import { peakResidentBytes } from "../../../../tooling/peak-memory.ts";
import { containerBytes, containerProtocols, Feeds, Files, longTimeouts, type Order } from "./container-contract.ts";
import type { Protocol } from "./contract.ts";

const [protocol = "", path = "", cacheMib = "0", isCached = "false"] = process.argv.slice(2);
process.constrainedMemory = () => containerBytes;

/** Exported so that it stays in memory. */
export const cache: Buffer = Buffer.alloc(Number(cacheMib) * 2 ** 20, 1);

const counts = { sleeping: 0, produced: 0, refused: 0 };

/** What the server reports. `produced` counts the replies for frozen clients. */
export type Report = typeof counts & { readonly peakBytes: number };

const file = Buffer.alloc(2 ** 20, 1);

function produce({ bytes, delayMs, isHealthy }: Order): { data: Uint8Array } {
  // As the kernel would, if later. The event loop may not turn while the memory grows.
  if (counts.produced % 32 === 0 && process.memoryUsage.rss() > 2 * containerBytes) process.exit(137);
  if (!isHealthy) counts.produced++;
  const data = delayMs < 0 || isCached === "true" ? file.subarray(0, bytes) : Buffer.alloc(bytes, 1);
  return { data };
}

const waiting: (() => void)[] = [];
const quietTimer = setTimeout(() => waiting.splice(0).forEach((resume) => resume()), 500);

/** Waits until no more slow calls start, because backpressure would hold back those that start after the first reply. */
async function delay({ delayMs }: Order): Promise<void> {
  counts.sleeping++;
  quietTimer.refresh();
  await new Promise<void>((resolve) => waiting.push(resolve));
  if (delayMs > 0) await sleep(delayMs);
  counts.sleeping--;
}

const { transport, isMounted, lacks } = containerProtocols[protocol] as Protocol;
const server = createServer({
  strict: { except: ["authentication"] },
  limits: longTimeouts,
  onError: () => void counts.refused++,
}).handle(Files, {
  read: (order) => (order.delayMs === 0 ? produce(order) : delay(order).then(() => produce(order))),
});
if (!lacks?.includes("streams")) {
  server.handle(Feeds, {
    async *download(order) {
      await delay(order);
      for (let i = 0; i < 1000; i++) yield produce(order);
    },
  });
}

// On a busy machine, the host's timeouts could close the healthy client's connection as it sends a request.
const hostOptions = { keepAliveTimeout: 0, requestTimeout: 0, headersTimeout: 0 };
if (isMounted) await once(createHost(hostOptions, httpHandler(server).node).listen(path), "listening");
else await server.listen({ path, transport: transport() });

process.send?.("listening");
process.on("message", () => process.send?.({ ...counts, peakBytes: peakResidentBytes() }));
process.on("disconnect", () => process.exit());
