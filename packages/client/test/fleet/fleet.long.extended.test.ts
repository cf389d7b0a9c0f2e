import * as b from "@pipit/balancer";
import { testFleet } from "./suite.ts";

const policies = [
  b.peakEwma,
  b.leastRequest,
  b.roundRobin,
  b.weightedRoundRobin,
  b.random,
  b.weightedRandom,
  b.pickFirst,
  b.maglev,
  b.ringHash,
  b.boundedLoad,
  b.rendezvous,
];
for (const policy of policies) {
  for (const hasSubset of [false, true]) for (const hasZone of [false, true]) testFleet({ policy, hasSubset, hasZone });
}
