import { roundRobin } from "@pipit/balancer";
import type { ClientOptions } from "../../src/index.ts";

/** A round-robin balancer for a client's options, and the number of its picks that still lack their outcome. */
export function countingBalancer(onDone?: () => void): {
  balancer: NonNullable<ClientOptions["balancer"]>;
  openPicks(this: void): number;
} {
  let count = 0;
  return {
    openPicks: () => count,
    balancer() {
      const inner: ReturnType<NonNullable<ClientOptions["balancer"]>> = roundRobin();
      return {
        update: (endpoints) => inner.update(endpoints),
        pick(request) {
          const pick = inner.pick(request);
          if (pick === undefined) return undefined;
          count++;
          return {
            endpoint: pick.endpoint,
            tier: pick.tier,
            done: (outcome) => (count--, onDone?.(), pick.done(outcome)),
          };
        },
      };
    },
  };
}
