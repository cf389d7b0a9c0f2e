import { testSimulatedFreezes } from "@pipit/nodes/freeze-tests";
import { api } from "../test/api.ts";
import { cluster } from "../test/cluster.ts";
import { serveCache } from "./serve-cache.ts";

testSimulatedFreezes(api, async () => {
  const { clock, network, nodes } = await cluster(1);
  return {
    clock,
    network,
    nodes: nodes.map(({ host, node }) => ({ host, serve: (server) => serveCache(server, node, host.clock) })),
  };
});
