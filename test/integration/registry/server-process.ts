/**
 * A server process. It joins the gossip cluster, answers calls of {@link Probe} with its name, and leaves on SIGTERM. Arguments: name, and
 * seeds separated by commas. Prints its gossip address when it serves.
 */
import { createServer, gossipRegistry, shutdownOnSignals } from "pipit";
import { memoryReplyStore } from "pipit/server";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";

const [name, seeds] = process.argv.slice(2) as [string, string];

const registry = gossipRegistry({ id: name, seeds: seeds === "" ? [] : seeds.split(",") });
const { host, port } = await registry.open();
const server = createServer({ registry, replyStore: memoryReplyStore(), id: name });
server.handle(Probe, { plain: () => ({ text: name }) } as never);
await server.listen({ port: 0 });
shutdownOnSignals(server, { onClosed: () => registry.close() });
process.stdout.write(`${host}:${port}\n`);
// Ends the process when its parent has gone.
process.stdin.on("end", () => process.exit(1)).resume();
(process.stdin as Partial<{ unref(): void }>).unref?.();
