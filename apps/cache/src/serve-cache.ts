import { InputBarrier } from "@pipit/nodes/input-barrier";
import type { Clock, Server } from "pipit";
import type { CacheNode } from "./cache-node.ts";
import { Cache } from "./contracts.ts";

/** Serves reads and writes of a node. A write whose caller has given up is not committed. */
export function serveCache(server: Server, node: CacheNode, clock: Clock): void {
  const barrier = new InputBarrier(clock);
  server.handle(Cache, {
    get: ({ key }) => node.get(key),
    put({ key, value }, { signal }) {
      barrier.countWrite(key.length + value.length);
      return node.put(key, value, async () => {
        if (!signal.aborted) await barrier.wait();
        signal.throwIfAborted();
      });
    },
  });
}
