import { policies } from "../../../balancer/test/support/policies.ts";
import { hashingPolicies, testFleet } from "./suite.ts";

for (const policy of Object.values(policies)) {
  for (const hasSubset of hashingPolicies.has(policy.name) ? [false] : [false, true]) {
    for (const hasZone of [false, true]) testFleet({ policy, hasSubset, hasZone });
  }
}
