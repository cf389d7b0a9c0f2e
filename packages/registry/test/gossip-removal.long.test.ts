import { gossipRegistry } from "../src/gossip-shell/gossip-registry.ts";
import { leaseScene, removalSuite } from "./removal-suite.ts";

removalSuite("setServing over gossip", async (t) => {
  const options = { timing: { gossipIntervalMs: 30 }, onEvent: () => {} };
  const seed = gossipRegistry(options);
  const { host, port } = await seed.open();
  t.after(() => seed.close());
  return leaseScene(t, () => gossipRegistry({ ...options, seeds: [`${host}:${port}`] }));
});
