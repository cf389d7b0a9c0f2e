import { peakEwma, ringHash } from "@pipit/balancer";
import { testFleet } from "./suite.ts";

// fleet.long.extended.test.ts has every combination.
testFleet({ policy: peakEwma, hasSubset: false, hasZone: true });
testFleet({ policy: peakEwma, hasSubset: true, hasZone: false });
testFleet({ policy: ringHash, hasSubset: true, hasZone: true });
