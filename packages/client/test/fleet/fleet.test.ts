// Runs in its own process: it counts work with V8's coverage counters.
import { peakEwma, ringHash } from "@pipit/balancer";
import { sampleOf } from "../../../../tooling/sample.ts";
import { testFleet } from "./suite.ts";

// A subset needs the fewest calls. fleet.long.extended.test.ts has every combination.
const setups = [
  { policy: peakEwma, hasSubset: true, hasZone: false },
  { policy: ringHash, hasSubset: true, hasZone: true },
];
for (const setup of sampleOf(setups)) testFleet(setup);
