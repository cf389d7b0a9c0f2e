import type { Evidence, Random, Registry } from "@pipit/core";
import type { OptionNames } from "@pipit/core/internal";
import type { Clock } from "../system/clock.ts";
import type { EmptyProtectionOptions } from "../instances/empty-protection.ts";
import type { GossipTiming } from "../gossip/interface/config.ts";
import type { GossipEvent, GossipStats, MemberView } from "../gossip/interface/types.ts";
import type { Seeds } from "./seed-resolver.ts";

/** Events of `gossipRegistry`. */
export type GossipRegistryEvent =
  | Exclude<GossipEvent, { readonly type: "record" }>
  /**
   * No seed responded within `joinTimeoutMs`. This member runs alone and retries indefinitely; `joined` follows on
   * success. Expected for the first member. Otherwise no member listens at the seeds, a firewall blocks UDP or TCP, or
   * the seeds cannot reach this member at `advertise` (default: `host`).
   */
  | { readonly type: "notJoined"; readonly seeds: readonly string[] }
  /** A seed's host name did not resolve, or the `seeds` function threw. Retried; emitted once until it succeeds. */
  | { readonly type: "seedFailed"; readonly seed: string; readonly error: unknown }
  /** A cluster member gossiped data that does not describe a valid service instance. The data is ignored. */
  | { readonly type: "recordIgnored"; readonly owner: string; readonly error: Error }
  /** The event loop stalled for longer than the ack timeout, so other members may suspect this member. */
  | { readonly type: "stalled"; readonly lateMs: number };

/** Options of `gossipRegistry`. The first member needs `port`; all other members need `seeds`. */
export interface GossipRegistryOptions {
  /**
   * `host:port` of some members, or a function that returns them. Host names are resolved to all their addresses every
   * 60 s. Seeds are retried indefinitely at a low rate, so that partitions heal. The list may include this member's own
   * address. Default: none, for the first member.
   */
  readonly seeds?: Seeds | undefined;
  /** Port for both UDP and TCP. Default 0: any free port. */
  readonly port?: number | undefined;
  /**
   * IP address to bind. Default `127.0.0.1`, which other machines cannot reach. For a cluster across machines, use an
   * external address, or `0.0.0.0` with `advertise`.
   */
  readonly host?: string | undefined;
  /** IP address at which other members reach this process. Default: `host`. */
  readonly advertise?: string | undefined;
  /** Unique member id: at most 64 printable ASCII characters. Default: the host name and random digits. */
  readonly id?: string | undefined;
  /** A number that must increase with each restart of this member. Default: the start time in ms since 1970. */
  readonly generation?: number | undefined;
  /** Cluster name. Packets from other clusters are ignored and emit `clusterMismatch`. Default `pipit`. */
  readonly cluster?: string | undefined;
  /**
   * Encryption keys (AES-256-GCM), 32 random bytes each. The first key encrypts; all keys decrypt. Required if `host`
   * is not a loopback address. Default: no encryption.
   */
  readonly keys?: readonly Uint8Array[] | undefined;
  /**
   * Allows a `host` beyond loopback without `keys`, if a firewall limits the port to your own processes. Default false.
   *
   * @remarks Anyone who reaches the port can then register a server, and receive your calls. They can also cost much CPU
   * time, because one short message can make a member send all its state.
   */
  readonly allowPlaintext?: boolean | undefined;
  /** If false, this process only watches: it needs `seeds`, cannot register, and is not probed. Default true. */
  readonly member?: boolean | undefined;
  /** How long `register` waits for a seed, and the first list for the seed's instances, in ms. Default 3,000. */
  readonly joinTimeoutMs?: number | undefined;
  /** How long `close` waits at most for the leave message to spread, in ms. Default 1,000. */
  readonly leaveTimeoutMs?: number | undefined;
  /** Settings for keeping failed instances listed as `stale` when most of a service appears to fail at once. */
  readonly emptyProtection?: EmptyProtectionOptions | undefined;
  /** Overrides the protocol's timeouts and limits. Should be the same on all members. */
  readonly timing?: Partial<GossipTiming> | undefined;
  /**
   * Receives events for logging and alerting, later in the same event loop turn. Default: the first `notJoined`,
   * `seedFailed`, `keyMismatch`, `clusterMismatch` and `conflict` are emitted as process warnings.
   *
   * @remarks It is not awaited. If it throws or rejects, Pipit emits a process warning.
   */
  readonly onEvent?: ((event: GossipRegistryEvent) => void) | undefined;
  /** Maximum number of open `watch` iterators. Default 100,000. */
  readonly maxWatchers?: number | undefined;
  /** Resolves a seed's host name. Default: the system resolver, which also reads the hosts file. */
  readonly lookup?: ((host: string) => Promise<readonly string[]>) | undefined;
  /** The clock for timers, in ms since 1970. Default: the system clock. */
  readonly clock?: Clock | undefined;
  /** The random number generator, which must be cryptographically secure if `keys` is set. Default: the system's. */
  readonly random?: Random | undefined;
}

/** The option names of {@link GossipRegistryOptions}, used to reject unknown options. */
export const gossipOptionNames: OptionNames<GossipRegistryOptions> = {
  seeds: 1,
  port: 1,
  host: 1,
  advertise: 1,
  id: "string | null",
  generation: 1,
  cluster: 1,
  keys: "object",
  allowPlaintext: "boolean",
  member: "boolean",
  joinTimeoutMs: 1,
  leaveTimeoutMs: 1,
  emptyProtection: "object",
  timing: 1,
  onEvent: 1,
  maxWatchers: 1,
  lookup: "function | null",
  clock: 1,
  random: 1,
};

/** Counters of a gossip registry since its start, and current values. */
export interface GossipRegistryStats extends Readonly<GossipStats> {
  /** Lifeguard's local health multiplier: 0 if this process is responsive, up to 8 if it is very slow. */
  readonly localHealth: number;
  /** Number of known members, in any state. */
  readonly memberCount: number;
  /** Number of known members that are dead or have left. */
  readonly tombstoneCount: number;
  /** Number of open TCP connections to and from gossip peers. */
  readonly connectionCount: number;
}

/** A {@link Registry} without a server: service processes discover each other by SWIM gossip. */
export interface GossipRegistry extends Registry, AsyncDisposable {
  /** Id of this member. */
  readonly id: string;
  /**
   * Binds the sockets, starts joining, and returns the address. `register`, `watch` and `list` call it implicitly.
   *
   * @throws the system error if the port cannot be bound. The call may be retried.
   */
  open(): Promise<{ readonly host: string; readonly port: number }>;
  /** Members that are alive or suspect, including the local member. */
  members(): readonly MemberView[];
  /** Names of the services that have instances, sorted. */
  services(): readonly string[];
  /**
   * Replaces the encryption keys. To rotate a key, append the new key on all members, then move it to the front on all
   * members, then remove the old key.
   */
  setKeys(keys: readonly Uint8Array[]): Promise<void>;
  /** Counts live members by the id of the encryption key they last used. An old key can be removed once unused. */
  keyUsage(): ReadonlyMap<number, number>;
  /** Returns the gossip protocol's counters and gauges, or `undefined` before `open`. */
  stats(): GossipRegistryStats | undefined;
  /** Starts an immediate probe of the member that owns the instance. At most once per instance per second. */
  report(instanceId: string, evidence: Evidence): void;
  /** Broadcasts a leave message for at most `leaveTimeoutMs`, then closes the sockets. */
  close(): Promise<void>;
  /** Closes the sockets without a leave message, like a crash. */
  destroy(): Promise<void>;
}
