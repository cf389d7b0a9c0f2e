/**
 * A server as one of several workers of a machine: a port of its own, and gossip by which clients find it. Answers with its process id.
 * Started by `node:cluster` or PM2, with the address of a gossip member as SEED.
 */
import { createServer, gossipRegistry, shutdownOnSignals } from "pipit";
import { memoryReplyStore } from "pipit/server";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";

const registry = gossipRegistry({ seeds: [process.env["SEED"] ?? ""] });
const server = createServer({ registry, replyStore: memoryReplyStore() });
server.handle(Probe, { plain: () => ({ text: String(process.pid) }) } as never);
await server.listen();
shutdownOnSignals(server, { onClosed: () => registry.close() });
process.send?.("ready");
