import { type Client, createClient, type Interceptor, type PipitClient, type Registry } from "pipit";
import { ringHash } from "pipit/balancer";
import { Charts } from "../contracts/index.ts";

/**
 * A frozen process keeps its sockets open, so only missing replies show it. By default the first ping comes after 10 s; a demo of two
 * minutes needs it sooner. With even shorter times a busy machine would look frozen.
 */
const keepalive = { keepaliveMs: 1000, keepaliveTimeoutMs: 1500 };

/** A client that finds every service of the demo in the registry. `interceptor` is called for its calls. */
export function connect(registry: Registry, interceptor?: Interceptor): PipitClient {
  // #region client
  const client = createClient({
    target: { registry },
    limits: keepalive,
    // All instances share the stored replies of `once` calls, so a retry may go to any of them.
    retry: { sharedReplyStore: true },
    // A slow `safe` call is also sent to a second instance.
    hedge: { percentile: 0.95, minDelayMs: 20, initialDelayMs: 100 },
    // Shorter than the default, so that a user sees an instance come back.
    ejection: { baseMs: 5000 },
    breaker: { openMs: 5000 },
  });
  // #endregion
  if (interceptor !== undefined) client.use(interceptor);
  return client;
}

/** A client of the charts with consistent hashing: calls with the same `hashKey` go to the same instance as long as it is there. */
export function chartsOf(client: PipitClient): Client<typeof Charts> {
  // #region sharding
  return client.service(Charts, {
    balancer: ringHash,
    // At the start, gossip may not have announced an instance yet.
    waitForReady: true,
    // No hedges, because another instance would first have to take over the characteristic.
    methods: { record: { hedge: false } },
  });
  // #endregion
}
