import type { Evidence, Random, Registry } from "@pipit/core";
import type { OptionNames } from "../support/check-options.ts";
import type { Clock } from "../system/clock.ts";
import type { EmptyProtectionOptions } from "../instances/empty-protection.ts";
import type { GossipTiming } from "../gossip/interface/config.ts";
import type { GossipEvent, GossipStats, MemberView } from "../gossip/interface/types.ts";
import type { Seeds } from "./seed-finder.ts";

/** Events of `gossipRegistry`. */
export type GossipRegistryEvent =
  | Exclude<GossipEvent, { readonly type: "record" }>
  /**
   * No seed has answered within `joinTimeoutMs`. This member continues alone, and tries these addresses for ever; the event `joined`
   * follows when one answers. This is normal for the first member. Otherwise no member listens there, a firewall blocks UDP or TCP, or the
   * seeds cannot reach this member at `advertise` (or at `host`, if that is absent).
   */
  | { readonly type: "notJoined"; readonly seeds: readonly string[] }
  /** The host name of a seed has no address, or the function `seeds` has failed. It is tried again. Emitted once until it succeeds. */
  | { readonly type: "seedFailed"; readonly seed: string; readonly error: unknown }
  /** A member has announced a record that is not a valid instance. It is ignored. */
  | { readonly type: "recordIgnored"; readonly owner: string; readonly error: Error }
  /** The event loop was blocked for longer than other members wait for an ack, so that they may suspect this one. */
  | { readonly type: "stalled"; readonly lateMs: number };

/** Options of `gossipRegistry`. All are optional, but the first member needs `port`, and all others `seeds`. */
export interface GossipRegistryOptions {
  /**
   * `host:port` of some members, or a function that returns them. Host names are resolved to all their addresses, again every 60 s. Seeds
   * are tried for ever at a low rate, so that the cluster joins again after a partition. This member's own address may be among them.
   * Default: none, as for the first member.
   */
  readonly seeds?: Seeds | undefined;
  /** Port for both UDP and TCP. Default 0: any free one. */
  readonly port?: number | undefined;
  /**
   * IP address to bind. Default `127.0.0.1`, which other machines cannot reach: for them use an address of this machine, or `0.0.0.0` with
   * `advertise`.
   */
  readonly host?: string | undefined;
  /** IP address at which others reach this process. Default: `host`. */
  readonly advertise?: string | undefined;
  /** Id of this member: unique, printable ASCII, at most 64 characters. Default: the machine's host name and random digits. */
  readonly id?: string | undefined;
  /** A number that must rise with each start of this member. Default: the time of the start in ms since 1970. */
  readonly generation?: number | undefined;
  /** Name of the cluster. Members of others are ignored, with an event. Default `pipit`. */
  readonly cluster?: string | undefined;
  /**
   * Keys of the cluster, each of 32 random bytes. The first one encrypts (AES-256-GCM), all decrypt. Default: none, which is safe only in a
   * network where every machine is trusted.
   */
  readonly keys?: readonly Uint8Array[] | undefined;
  /** False: this process only watches. It cannot register, the other members need not track it, and it needs `seeds`. Default true. */
  readonly member?: boolean | undefined;
  /** How long `register` and the first snapshot wait until a seed has answered, in ms. Default 3,000. */
  readonly joinTimeoutMs?: number | undefined;
  /** How long `close` waits at most until other members know of it, in ms. Default 1,000. */
  readonly leaveTimeoutMs?: number | undefined;
  /** When to keep failed instances as `stale`. */
  readonly emptyProtection?: EmptyProtectionOptions | undefined;
  /** Replaces times and limits of the protocol. Should be the same on all members. */
  readonly timing?: Partial<GossipTiming> | undefined;
  /**
   * Receives events, which are worth a log line or an alarm. Called later in the same turn of the event loop. Default: the first `notJoined`,
   * `seedFailed`, `keyMismatch`, `clusterMismatch` and `conflict` are process warnings, on stderr.
   */
  readonly onEvent?: ((event: GossipRegistryEvent) => void) | undefined;
  /** Most open iterators; `watch` refuses further ones. Default 100,000. */
  readonly maxWatchers?: number | undefined;
  /** Returns the addresses of a seed's host name. Default: the system's look-up, which also reads the hosts file. */
  readonly lookup?: ((host: string) => Promise<readonly string[]>) | undefined;
  /** Default: the process's clock, with the time in ms since 1970. */
  readonly clock?: Clock | undefined;
  /** Source of random numbers. With keys they must be unpredictable. Default: the system's. */
  readonly random?: Random | undefined;
}

/** Every name of {@link GossipRegistryOptions}. */
export const gossipOptionNames: OptionNames<GossipRegistryOptions> = {
  seeds: 1,
  port: 1,
  host: 1,
  advertise: 1,
  id: 1,
  generation: 1,
  cluster: 1,
  keys: 1,
  member: 1,
  joinTimeoutMs: 1,
  leaveTimeoutMs: 1,
  emptyProtection: 1,
  timing: 1,
  onEvent: 1,
  maxWatchers: 1,
  lookup: 1,
  clock: 1,
  random: 1,
};

/** Counters of a gossip registry since its start, and current values. */
export interface GossipRegistryStats extends Readonly<GossipStats> {
  /** Lifeguard's local health: 0 if this process answers in time, up to 8 if it is very slow. */
  readonly localHealth: number;
  /** Members remembered, in any state. */
  readonly memberCount: number;
  /** How many of them are dead or have left. */
  readonly tombstoneCount: number;
  /** Open gossip streams. */
  readonly connectionCount: number;
}

/** A {@link Registry} without a server: the processes of the services tell each other, by SWIM gossip. */
export interface GossipRegistry extends Registry, AsyncDisposable {
  /** Id of this member. */
  readonly id: string;
  /**
   * Binds the sockets, starts to join, and returns the address. Not needed otherwise: `register`, `watch` and `list` do the same.
   *
   * @throws Error of the system if the port cannot be bound. It may be called again then.
   */
  open(): Promise<{ readonly host: string; readonly port: number }>;
  /** Members that are alive or suspect, this one included. */
  members(): readonly MemberView[];
  /** Names of the services that have instances, sorted. */
  services(): readonly string[];
  /**
   * Replaces the keys. To change the key of a cluster, add the new one at the end on all members, then put it first on all, then remove the
   * old one.
   */
  setKeys(keys: readonly Uint8Array[]): Promise<void>;
  /** Number of live members per id of the key that they last used. The old key may be removed once only the new id is left. */
  keyUsage(): ReadonlyMap<number, number>;
  /** Counters and current values; `undefined` before `open`. */
  stats(): GossipRegistryStats | undefined;
  /** Probes the member that has this instance now. At most once per instance and second. Returns at once. */
  report(instanceId: string, evidence: Evidence): void;
  /** Tells the other members that this one leaves, for at most `leaveTimeoutMs`, and closes the sockets. */
  close(): Promise<void>;
  /** Closes the sockets without telling the other members, as a crash would. */
  destroy(): Promise<void>;
}
