// Runs in its own process: it counts work with V8's coverage counters.
import { peakEwma, random, ringHash, weightedRoundRobin } from "@pipit/balancer";
import { sampleOf } from "../../../../tooling/sample.ts";
import { testFleet } from "./suite.ts";

// fleet.long.extended.test.ts has every combination.
const setups = [
  { policy: peakEwma, hasSubset: false, hasZone: true },
  { policy: random, hasSubset: true, hasZone: false },
  { policy: weightedRoundRobin, hasSubset: true, hasZone: true },
  { policy: ringHash, hasSubset: true, hasZone: true },
];
for (const setup of sampleOf(setups)) testFleet(setup);
