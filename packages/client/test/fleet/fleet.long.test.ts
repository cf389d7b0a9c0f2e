import { peakEwma } from "@pipit/balancer";
import { testFleet } from "./suite.ts";

testFleet({ policy: peakEwma, hasSubset: false, hasZone: true });
