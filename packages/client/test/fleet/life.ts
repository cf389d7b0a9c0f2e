import { takeWork } from "./work-counter.ts";
import type { BalancerOptions, Endpoint, PolicyBalancer } from "@pipit/balancer";
import { type RpcError, service, unary } from "@pipit/core";
import { seededRandom } from "@pipit/simulation";
import type { RouteEndpoint } from "../../src/endpoints/route.ts";
import { createClient } from "../../src/index.ts";
import { Fleet, type FleetServer } from "./fleet.ts";

/** `buy` is idempotent, so that the calls in flight to a lost zone may be retried. */
const Shop = service("Shop", {
  buy: unary<string, string>({ idempotency: "idempotent" }),
  rent: unary<string, string>(),
});

export const phaseSteps = 125;
/** The mean calls of a phase for each server that should get calls, whatever the fleet's size. */
const callsPerServer = 25;
const callsPerSubsetMember = 250;
/** A zone is redeployed in this many waves, so that the list changes more often than a server gets a call. */
const waves = 31;

/** How the client balances. */
export interface Setup {
  readonly policy: <E extends Endpoint>(options: BalancerOptions<E>) => PolicyBalancer<E>;
  readonly hasSubset: boolean;
  /** Whether the client prefers the zone "b", which is upgraded second, and later lost. */
  readonly hasZone: boolean;
}

/** What was counted in one phase of a fleet's life. */
export interface PhaseCounts {
  /** The attempts at each server that should get calls. */
  readonly attempts: readonly number[];
  readonly calls: number;
  /** The code of each failed call. */
  readonly failures: readonly string[];
  /** How often the balancer grouped its servers again, as after an ejection. */
  readonly regroupings: number;
  readonly workPerCall: number;
}

export type Phase =
  "start" | "deployment" | "new method" | "deployment with the new method" | "lost zone" | "overload" | "recovery";

/** Lets a real client call a simulated fleet through all phases. */
export async function liveThrough(
  size: number,
  { policy, hasSubset, hasZone }: Setup,
): Promise<Map<Phase, PhaseCounts>> {
  const fleet = new Fleet(size);
  // In the smallest fleet, a zone has five servers.
  const subsetSize = hasZone ? 4 : 12;
  let pool = { version: 0 };
  const client = createClient({
    target: { registry: fleet.registry },
    transport: fleet.transport,
    clock: fleet.clock,
    random: seededRandom(1),
    zone: hasZone ? "b" : undefined,
    balancer(context) {
      const balancer = policy<RouteEndpoint>({
        ...context,
        subset: hasSubset ? { size: subsetSize, seed: 1 } : undefined,
      });
      pool = balancer.pool as unknown as typeof pool;
      return balancer;
    },
    retry: { maxBusyServers: 4 },
  });
  const rate = (hasSubset ? callsPerSubsetMember : callsPerServer) / phaseSteps;
  const shop = client.service(Shop);
  // The first call starts the watch.
  await Promise.all([shop.buy("tea"), fleet.step().then(() => fleet.step())]);
  const phases = new Map<Phase, PhaseCounts>();

  /** Calls at a steady rate, which suits `serverCount` servers, and waits for all results. */
  async function call(method: "buy" | "rent", serverCount: number, onStep?: (step: number) => void) {
    for (const server of fleet.servers) server.attempts = 0;
    const callsPerStep = (policy.name === "pickFirst" ? 1 : serverCount) * rate;
    const failures: string[] = [];
    let [calls, replies] = [0, 0];
    const { version } = pool;
    await takeWork();
    for (let step = 0; step < phaseSteps; step++) {
      onStep?.(step);
      while (calls < (step + 1) * callsPerStep) {
        shop[method]("tea", { hashKey: `user-${calls++}` }).then(
          () => replies++,
          ({ code }: RpcError) => failures.push(code),
        );
      }
      await fleet.step();
    }
    // Each call has a deadline.
    while (replies + failures.length < calls) await fleet.step();
    return { calls, failures, regroupings: pool.version - version, workPerCall: (await takeWork()) / calls };
  }

  function record(phase: Phase, counts: Omit<PhaseCounts, "attempts">, servers: readonly FleetServer[]): void {
    phases.set(phase, { ...counts, attempts: servers.map(({ attempts }) => attempts) });
  }

  const preferred = hasZone ? fleet.inZones("b") : fleet.servers;
  const usualCount = hasSubset ? subsetSize : preferred.length;
  const started = await call("buy", usualCount);
  const usual = busiest(preferred, usualCount);
  record("start", started, usual);

  /** The servers that should get the calls that only these zones can take. A subset has one in each other zone. */
  function fallback(...zones: string[]): FleetServer[] {
    if (!hasZone) return usual.filter(({ instance }) => zones.includes(instance.zone));
    return hasSubset ? zones.flatMap((zone) => busiest(fleet.inZones(zone), 1)) : fleet.inZones(...zones);
  }

  function waveOf(zone: string, wave: number): FleetServer[] {
    return fleet.inZones(zone).filter((_, index, all) => Math.floor((index * waves) / all.length) === wave);
  }

  /** Drains and upgrades one wave in every four steps. */
  function roll(zone: string, step: number): void {
    if (step % 4 === 0) fleet.drain(waveOf(zone, step / 4));
    else if (step % 4 === 2) fleet.upgrade(waveOf(zone, (step - 2) / 4));
  }

  // While servers change, only those that can take calls equally long have the same share.
  const unchanged = usual.filter(({ instance }) => instance.zone !== "a");
  record("deployment", await call("buy", usualCount, (step) => roll("a", step)), unchanged);
  record("new method", await call("rent", fallback("a").length), fallback("a"));
  const rolled = await call("rent", 2 * fallback("a").length, (step) => roll("b", step));
  record("deployment with the new method", rolled, hasZone && !hasSubset ? waveOf("b", 0) : fallback("a"));
  fleet.upgrade(fleet.inZones("c", "d"));
  await fleet.step();

  // The registry has not noticed the loss, and still lists these servers as up.
  for (const server of fleet.inZones("b")) server.isReachable = false;
  record("lost zone", await call("buy", fallback("a", "c", "d").length), fallback("a", "c", "d"));

  // The remaining servers can take half of their calls.
  fleet.capacity = rate / 2;
  record("overload", await call("buy", fallback("a", "c", "d").length), fallback("a", "c", "d"));

  fleet.capacity = Number.POSITIVE_INFINITY;
  for (const server of fleet.inZones("b")) server.isReachable = true;
  for (let second = 0; second < 40; second++) await fleet.clock.advance(1_000).then(() => fleet.step());
  record("recovery", await call("rent", usualCount), usual);

  await fleet.clock.runUntil(client.close());
  return phases;
}

function busiest(servers: readonly FleetServer[], count: number): FleetServer[] {
  return servers.toSorted((a, b) => b.attempts - a.attempts).slice(0, count);
}
