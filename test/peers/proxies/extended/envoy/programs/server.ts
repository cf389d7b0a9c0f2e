// Serves the shop on a port, and appends each run of a handler to a file, where it survives a kill.
import { once } from "node:events";
import { appendFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { createServer, memoryReplyStore, RpcError, tcp } from "pipit";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { maxConcurrentCalls, proto, Shop } from "../shop.ts";

const [port = "", runsFile = ""] = process.argv.slice(2);
const receipt = { server: String(process.pid) };

async function run({ id, action }: { id: string; action: string }, { signal }: { signal: AbortSignal }) {
  appendFileSync(runsFile, `${id} ${process.pid}\n`);
  await (action === "hang" ? once(signal, "abort") : sleep(20));
  if (action === "fail") throw new RpcError("unavailable", "The receipt service is down");
  return receipt;
}

const server = createServer({
  replyStore: memoryReplyStore(),
  maxConcurrentCalls,
  maxQueuedCalls: 0,
  overloadProtection: false,
}).handle(Shop, {
  once: run,
  none: run,
  safe: run,
  async *watch(_, { signal }) {
    yield receipt;
    await once(signal, "abort");
  },
});
await server.listen({ port: Number(port), transport: [tcp(), grpc({ proto }), http()] });
process.on("SIGTERM", () => void server.close({ graceMs: 500 }).then(() => process.exit()));
process.on("disconnect", () => process.exit());
process.send?.("ready");
