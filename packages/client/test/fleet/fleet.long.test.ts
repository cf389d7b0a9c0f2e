import { peakEwma, ringHash, roundRobin } from "@pipit/balancer";
import { testFleet } from "./suite.ts";

// fleet.long.extended.test.ts has every combination.
testFleet({ policy: peakEwma, hasSubset: false, hasZone: true });
testFleet({ policy: peakEwma, hasSubset: true, hasZone: false });
testFleet({ policy: roundRobin, hasSubset: true, hasZone: true });
testFleet({ policy: ringHash, hasSubset: false, hasZone: true });
