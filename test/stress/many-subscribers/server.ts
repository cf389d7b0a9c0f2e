// Serves `Feed` over WebSockets. Its arguments are a port, and the manual's code that creates the server.
// After a graceful shutdown, it prints its peak resident memory in KiB.
import { compileFunction } from "node:vm";
import {
  type Channel,
  channel,
  createServer,
  type IdentifyRequest,
  memoryReplyStore,
  type Server,
  type ServerOptions,
  shutdownOnSignals,
} from "pipit";
import { http } from "pipit/http";
import { peakResidentBytes } from "../../../tooling/peak-memory.ts";
import { Feed, patientLimits, textOf } from "./contract.ts";

const [port, code = ""] = process.argv.slice(2);
const lastIds = new Map<string, number>();
const wakeUps = new Set<Channel<void>>();
let readUploads: () => void;
const mayReadUploads = new Promise<void>((resolve) => (readUploads = resolve));

function identify({ metadata }: IdentifyRequest) {
  const [id = "", expiresAtMs = Infinity] = metadata.text("authorization")?.split(".") ?? ["publisher"];
  return { id, expiresAtMs: Number(expiresAtMs) };
}

const create = compileFunction(code, ["createServer", "memoryReplyStore"]);
const server: Server = create(
  (options: ServerOptions) => createServer({ ...options, identify, limits: { ...options.limits, ...patientLimits } }),
  memoryReplyStore,
);

server.handle(Feed, {
  async *watch({ topic, after }, { signal }) {
    const wakeUp = channel<void>({ newest: 1, signal });
    wakeUps.add(wakeUp);
    try {
      void wakeUp.send();
      for await (const _ of wakeUp) {
        while (after < (lastIds.get(topic) ?? 0)) yield { id: ++after, text: textOf(after) };
      }
    } finally {
      wakeUps.delete(wakeUp);
    }
  },
  publish({ topic, lastId }) {
    lastIds.set(topic, lastId);
    for (const wakeUp of wakeUps) void wakeUp.send();
    return lastId;
  },
  order: textOf,
  async upload(chunks) {
    await mayReadUploads;
    let count = 0;
    for await (const _ of chunks) count++;
    return count;
  },
  readUploads() {
    readUploads();
    return {};
  },
});

await server.listen({ host: "127.0.0.1", port: Number(port), transport: http({ webSocket: true }) });
shutdownOnSignals(server, { onClosed: () => console.log(peakResidentBytes() / 1024) });
// Ends with the test's process, however that ends.
process.stdin
  .on("end", () => process.exit(1))
  .resume()
  .unref();
console.log("Listening");
