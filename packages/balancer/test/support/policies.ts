import * as exported from "@pipit/balancer";

/** A balancing policy, as the package exports it. */
export type Policy = <E extends exported.Endpoint>(options: exported.BalancerOptions<E>) => exported.PolicyBalancer<E>;

const { createPool: _createPool, ...rest } = exported;

/** Every other export is a policy, so a new one is tested without being listed. */
export const policies: Readonly<Record<string, Policy>> = rest;
