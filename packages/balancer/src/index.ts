// The interface of a balancer.
export type {
  Balancer,
  BaseEndpoint,
  Endpoint,
  EndpointState,
  LoadReport,
  Outcome,
  EndpointPick as Pick,
  PickRequest,
  Random,
  Result,
  Tier,
} from "./contract.ts";

// Policies.
export { boundedLoad, type BoundedLoadOptions } from "./policies/bounded-load.ts";
export { leastRequest } from "./policies/least-request.ts";
export { maglev } from "./policies/maglev.ts";
export { peakEwma } from "./policies/peak-ewma.ts";
export { pickFirst } from "./policies/pick-first.ts";
export { random } from "./policies/random.ts";
export { rendezvous } from "./policies/rendezvous.ts";
export { ringHash, type RingHashOptions } from "./policies/ring-hash.ts";
export { roundRobin } from "./policies/round-robin.ts";
export { weightedRandom } from "./policies/weighted-random.ts";
export { weightedRoundRobin, type WeightedRoundRobinOptions } from "./policies/weighted-round-robin.ts";

// Options and return type common to all policies.
export type { BalancerOptions, PolicyBalancer } from "./selection/policy-balancer.ts";
export type { Ejection, EjectionOptions, FailurePercentageOptions, SuccessRateOptions } from "./pool/ejection.ts";
export type { LatencyOptions } from "./pool/latency.ts";
export type { ReportedWeightOptions } from "./pool/load.ts";
export type { SlowStartOptions } from "./selection/slow-start.ts";
export type { SubsetOptions } from "./selection/subset.ts";
export type { ZoneOptions } from "./selection/zone.ts";

// Statistics shared between balancers.
export { createPool, type EndpointStats, type Pool, type PoolOptions } from "./pool/pool.ts";
