import type { Balancer } from "pipit/balancer";
import type { Use } from "../trial.ts";

/** Observes how a policy shares calls among six endpoints in two zones. The first fails, and the last is new. */
export function balancing(policy: (options: object) => Balancer): Use {
  return (options, trial) => {
    let nowMs = trial.clock.now();
    const given = { now: () => nowMs, random: trial.system.random, ...options };
    const balancer = policy(given);
    const endpoints = [0, 1, 2, 3, 4, 5].map((i) => ({
      id: String(i),
      address: `memory:${i}`,
      zone: i < 2 ? "a" : "b",
    }));
    balancer.update(endpoints.slice(0, 5));
    const picked: (string | undefined)[] = [];
    for (let i = 0; i < 1500; i++) {
      if (i === 100) balancer.update(endpoints);
      const pick = balancer.pick({ hashKey: String(i) });
      const id = pick?.endpoint.id;
      const load = { utilization: id === "1" ? 0.9 : 0.3, callsPerSecond: 10 };
      pick?.done({ result: id === "0" ? "failed" : "ok", elapsedMs: 5, load });
      picked.push(id);
      nowMs += 15;
    }
    // Without `now`, the shares depend on real time.
    if (typeof given.now !== "function") return;
    trial.observe(
      "shares",
      endpoints.map(({ id }) => Math.round(picked.filter((each) => each === id).length / 100)),
    );
  };
}
