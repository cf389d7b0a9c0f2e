/// <reference types="node" preserve="true" />
// For users.
export { type DnsEvent, type DnsRegistryOptions, dnsRegistry } from "./dns/dns-registry.ts";
export { gossipRegistry } from "./gossip-shell/gossip-registry.ts";
export type {
  GossipRegistry,
  GossipRegistryEvent,
  GossipRegistryOptions,
  GossipRegistryStats,
} from "./gossip-shell/gossip-options.ts";
export { type MemoryRegistryOptions, memoryRegistry } from "./local/memory-registry.ts";
export { type StaticAddress, type StaticInstance, staticRegistry } from "./local/static-registry.ts";
export type {
  Evidence,
  Instance,
  InstanceState,
  InstanceUpdate,
  InstanceView,
  Lease,
  Registration,
  Registry,
  Snapshot,
  WatchOptions,
} from "@pipit/core";

// For authors of registries and simulations.
export type { Clock } from "./system/clock.ts";
export type { EmptyProtectionOptions } from "./instances/empty-protection.ts";
export type { GossipTiming } from "./gossip/interface/config.ts";
export type { GossipEvent, GossipStats, MemberState, MemberView, RecordChange } from "./gossip/interface/types.ts";
export type { Random as GossipRandom } from "@pipit/core";
export type { Seeds } from "./gossip-shell/seed-resolver.ts";
export type { AddressRecord, DnsResolver, SrvRecord } from "./dns/dns-lookup.ts";
