import type { Random } from "@pipit/core";
import { checkOptions, type OptionNames } from "../support/check-options.ts";
import type { Clock } from "../system/clock.ts";
import type { EmptyProtectionOptions } from "../instances/empty-protection.ts";

/** Events of registries that are kept by a server. */
export type RemoteRegistryEvent =
  /**
   * The server cannot be reached or refuses, for the `count`th time in a row. It is tried again, after 5 s at most, and the last known
   * instances stay. `action` is what has failed, such as `follow "greeter"`.
   */
  | { readonly type: "failed"; readonly action: string; readonly error: unknown; readonly count: number }
  /** The first success after one or more failures. */
  | { readonly type: "recovered"; readonly action: string }
  /** An entry of the service cannot be read, and is left out. */
  | { readonly type: "entryIgnored"; readonly service: string; readonly name: string; readonly error: unknown }
  /** The service has more instances than `maxInstances`. The others are left out. */
  | { readonly type: "tooManyInstances"; readonly service: string; readonly found: number; readonly limit: number };

/** What all registries that are kept by a server have in common. */
export interface RemoteRegistryOptions {
  /**
   * Receives failures of the server, and entries that are left out. Must not throw. Default: the first failure, and the first entry of a service
   * that is left out, are process warnings.
   */
  readonly onEvent?: ((event: RemoteRegistryEvent) => void) | undefined;
  /** When instances that vanish without a farewell are kept as `stale`. */
  readonly emptyProtection?: EmptyProtectionOptions | undefined;
  /** Most instances of one service. Default 10,000. */
  readonly maxInstances?: number | undefined;
  /** Most open iterators; `watch` refuses further ones. Default 100,000. */
  readonly maxWatchers?: number | undefined;
  /** Default: the process's clock. */
  readonly clock?: Clock | undefined;
  /** Default: the system's random numbers. */
  readonly random?: Random | undefined;
}

const remoteOptionNames: OptionNames<RemoteRegistryOptions> = {
  onEvent: 1,
  emptyProtection: 1,
  maxInstances: 1,
  maxWatchers: 1,
  clock: 1,
  random: 1,
};

/** @throws TypeError if an option is neither one of `own` nor one that all these registries have */
export function checkRemoteOptions(where: string, options: object, own: object): void {
  checkOptions(where, options, { ...own, ...remoteOptionNames });
}
