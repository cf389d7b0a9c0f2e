import { broadcast, service, string, unary } from "pipit";
import * as b from "pipit/balancer";
import { seededRandom } from "pipit/testing";
import type { Observations, Program } from "./program.ts";
import { simulated } from "./simulation.ts";

const Names = service("comparison.Names", { get: unary(string, string) });

function fleetOf(size: number): b.Endpoint[] {
  return Array.from({ length: size }, (_, i) => ({ id: `s${i}`, address: `s${i}:1`, zone: "abc".charAt(i % 3) }));
}

function pick(balancer: b.Balancer, request?: b.PickRequest): (b.Endpoint | undefined)[] {
  return Array.from({ length: 60 }, () => balancer.pick(request)?.endpoint);
}

/** The last of the servers is in the client's zone, and joins later. */
async function seededPicks(): Promise<Observations> {
  const { peakEwma, leastRequest, random, weightedRoundRobin, maglev } = b;
  const observations: Record<string, string> = {};
  for (const [name, policy] of Object.entries({ peakEwma, leastRequest, random, weightedRoundRobin, maglev })) {
    for (const size of [3, 255]) {
      const balancer = policy({ now: () => 0, random: seededRandom(1), zone: { local: "c" }, slowStart: {} });
      balancer.update(fleetOf(size - 1));
      balancer.update(fleetOf(size));
      observations[`${name} among ${size}`] = pick(balancer)
        .map((endpoint) => endpoint?.id)
        .join(" ");
    }
  }
  return observations;
}

async function lostZone(): Promise<Observations> {
  const zonesUsed = (policy: typeof b.roundRobin): number => {
    const balancer = policy({ random: seededRandom(1), zone: { local: "a" } });
    balancer.update(fleetOf(6));
    return new Set(pick(balancer, { exclude: ({ zone }) => zone === "a" }).map((endpoint) => endpoint?.zone)).size;
  };
  return { "zones of roundRobin": zonesUsed(b.roundRobin), "zones of pickFirst": zonesUsed(b.pickFirst) };
}

/** Zone `a` has one server, `b` and `c` have four each, and the client is in `d`. */
async function zoneWithoutServers(): Promise<Observations> {
  const fleet = fleetOf(12).filter(({ id, zone }) => zone !== "a" || id === "s0");
  const options = { random: seededRandom(1), zone: { local: "d" } };
  const [rotating, hashing] = [b.roundRobin(options), b.maglev(options)];
  rotating.update(fleet);
  hashing.update(fleet);
  return {
    "the small zone gets calls": pick(rotating).some((endpoint) => endpoint?.zone === "a"),
    "owners of keys": Array.from({ length: 60 }, (_, i) => hashing.pick({ hashKey: `k${i}` })?.endpoint.id),
  };
}

const broadcastWithSubset = simulated(async (simulation) => {
  const hosts = ["a", "b", "c", "d"];
  for (const host of hosts) await simulation.serve(host, Names, { get: () => host });
  const client = simulation.connect(hosts, { balancer: (context) => b.peakEwma({ ...context, subset: { size: 2 } }) });
  return { "servers reached": (await broadcast(client, Names.methods.get, "")).values.length };
});

/** Programs about the choice of servers. */
export const balancingPrograms: Readonly<Record<string, Program>> = {
  "seeded picks of a healthy fleet": { memory: seededPicks },
  "the loss of the client's zone": { memory: lostZone },
  "a client whose zone has no server": { memory: zoneWithoutServers },
  "a broadcast with a subset": broadcastWithSubset,
};
