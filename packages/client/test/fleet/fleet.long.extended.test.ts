import { policies } from "../../../balancer/test/support/policies.ts";
import { testFleet } from "./suite.ts";

for (const policy of Object.values(policies)) {
  for (const hasSubset of [false, true]) for (const hasZone of [false, true]) testFleet({ policy, hasSubset, hasZone });
}
