import { EventEmitter, once } from "node:events";
import { createServer, RpcError, shutdownOnSignals } from "pipit";
import { http } from "pipit/http";
import { Poll } from "./contract.ts";

const tallies = new Map(["Meadow pipit", "Tree pipit", "Water pipit"].map((option) => [option, 0]));
const events = new EventEmitter().setMaxListeners(0);

const server = createServer().handle(Poll, {
  vote({ option }) {
    const before = tallies.get(option);
    if (before === undefined) throw new RpcError("not_found", "No such option");
    tallies.set(option, before + 1);
    events.emit("change");
    return { option, votes: before + 1 };
  },
  async *watch(_request, { signal }) {
    // A slow page skips intermediate tallies, so nothing queues up for it.
    const sent = new Map<string, number>();
    while (!signal.aborted) {
      const [option, votes] = [...tallies].find(([name, count]) => sent.get(name) !== count) ?? [];
      if (option === undefined || votes === undefined) await once(events, "change", { signal });
      else {
        sent.set(option, votes);
        yield { option, votes };
      }
    }
  },
});
const { port } = await server.listen({ port: process.env.PORT ?? 8080, transport: http({ webSocket: true }) });
shutdownOnSignals(server);
console.log(`Listening on port ${port}`);
