import type { Random } from "@pipit/core";
import { checkOptions, type OptionNames } from "@pipit/core/internal";
import type { Clock, EmptyProtectionOptions } from "@pipit/registry";

/** Events of server-backed registries, such as etcd. */
export type RemoteRegistryEvent =
  /**
   * A request to the server failed for the `count`th consecutive time. It is retried within 5 s, or after the
   * server's `Retry-After`, and the last known instances stay in use.
   * `action` names the failed operation, such as `follow "greeter"`.
   */
  | { readonly type: "failed"; readonly action: string; readonly error: unknown; readonly count: number }
  /** A request succeeded after one or more failures. */
  | { readonly type: "recovered"; readonly action: string }
  /** An entry of the service cannot be read or parsed and is ignored. */
  | { readonly type: "entryIgnored"; readonly service: string; readonly name: string; readonly error: unknown }
  /** The service has more instances than `maxInstances`. The excess is ignored. */
  | { readonly type: "tooManyInstances"; readonly service: string; readonly found: number; readonly limit: number };

/** Options shared by all server-backed registries. */
export interface RemoteRegistryOptions {
  /**
   * Receives server failures and ignored entries. Must not throw. Default: the first failure, and the first ignored
   * entry of each service, emit process warnings.
   *
   * @remarks It is not awaited. If it throws or rejects, Pipit emits a process warning.
   */
  readonly onEvent?: ((event: RemoteRegistryEvent) => void) | undefined;
  /**
   * Settings for keeping instances listed as `stale` when most of a service disappears at once without draining.
   * Off by default for Kubernetes.
   *
   * @remarks An instance is not kept if the client saw it announce its shutdown. With Consul, ZooKeeper or Nacos, a
   * client can miss the announcement of a server that closes quickly. A sole instance then stays listed, as after a
   * crash.
   *
   * Even with `share: 1`, a client that has lost its own connection to the registry gives servers time to register
   * again: `ttlMs` plus 10 s. Kubernetes needs no such time.
   */
  readonly emptyProtection?: EmptyProtectionOptions | undefined;
  /**
   * Maximum number of instances per service. Default 10,000.
   *
   * @remarks Further instances are omitted, with an event, or with a warning if neither this option nor `onEvent` is
   * set. The client reconnects if a response exceeds 64 MiB, or takes over 5 s. For ZooKeeper, the limits are 16 MiB,
   * and a third of `ttlMs` for the answer to a ping.
   */
  readonly maxInstances?: number | undefined;
  /** Maximum number of open `watch` iterators. Default 100,000. */
  readonly maxWatchers?: number | undefined;
  /** The clock for timers. Default: the system clock. */
  readonly clock?: Clock | undefined;
  /** The random number generator, for backoff jitter and server order. Default: the system's. */
  readonly random?: Random | undefined;
}

const remoteOptionNames: OptionNames<RemoteRegistryOptions> = {
  onEvent: 1,
  emptyProtection: "object",
  maxInstances: 1,
  maxWatchers: 1,
  clock: 1,
  random: 1,
};

/**
 * Returns the {@link RemoteRegistryOptions} among a registry's options.
 * @throws TypeError if an option is neither one of them nor in `own`
 */
export function checkRemoteOptions(where: string, options: RemoteRegistryOptions, own: object): RemoteRegistryOptions {
  checkOptions(where, { ...options }, { ...own, ...remoteOptionNames });
  const { onEvent, emptyProtection, maxInstances, maxWatchers, clock, random } = options;
  return { onEvent, emptyProtection, maxInstances, maxWatchers, clock, random };
}
