import type { Balancer, Outcome } from "@pipit/balancer";
import { defaultBalancer } from "../../src/default-balancer/browser.ts";
import type { RouteEndpoint } from "../../src/index.ts";

/** Creates a balancer that picks the first usable endpoint, and adds the outcomes of its picks to `outcomes`. */
export function orderedBalancer(outcomes: Outcome[] = []): Balancer<RouteEndpoint> {
  const inner = defaultBalancer<RouteEndpoint>();
  return {
    update: (endpoints) => inner.update(endpoints),
    pick(request) {
      const pick = inner.pick(request);
      return pick && { ...pick, done: (outcome) => void outcomes.push(outcome) };
    },
  };
}
