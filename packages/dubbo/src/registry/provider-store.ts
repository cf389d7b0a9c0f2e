import type { WatchListener } from "@pipit/registry-drivers/driver";
import type { ApplicationInstance } from "./application-instance.ts";
import type { Override } from "./override.ts";

/**
 * Reads Dubbo's records from one kind of registry server. Each `watch` method reports the current value and every
 * change until `signal` aborts, and rejects if the connection breaks.
 */
export interface ProviderStore {
  /** Whether operators can disable an instance, which the server then omits from that one list, as Nacos does. */
  readonly hidesDisabled: boolean;
  /** Watches the encoded provider URLs that are registered by interface. */
  watchInterface(service: string, onUrls: (urls: readonly string[]) => void, watch: StoreWatch): Promise<void>;
  /** Watches the encoded URLs of Pipit providers that are not serving. Reports none without the right to read them. */
  watchDraining(service: string, onUrls: (urls: readonly string[]) => void, watch: StoreWatch): Promise<void>;
  /** Watches the comma-separated names of the applications that export the service. */
  watchMapping(service: string, onMapping: (mapping: string) => void, watch: StoreWatch): Promise<void>;
  /** Watches the instances of an application. */
  watchApplication(
    application: string,
    onInstances: (instances: readonly ApplicationInstance[]) => void,
    watch: StoreWatch,
  ): Promise<void>;
  /** Watches the overrides that Pipit applies, and reports all other rules of the service as ignored. */
  watchRules(service: string, onOverrides: (overrides: readonly Override[]) => void, watch: StoreWatch): RuleWatch;
  /** Reads the JSON that lists an application's services; undefined if the server does not have it. */
  readMetadata(application: string, revision: string): Promise<string | undefined>;
}

/** The state that all watches of one service share. */
export interface StoreWatch extends Pick<WatchListener, "onIgnored"> {
  readonly signal: AbortSignal;
  /** Runs a further task. If it rejects, all watches end with its error. */
  run(task: Promise<void>): void;
}

/** A running watch of a service's rules. */
export interface RuleWatch {
  /** Includes the rules of these providers' applications. */
  addApplications(names: readonly string[]): void;
}
