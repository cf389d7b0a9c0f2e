import { setMaxListeners } from "node:events";
import { getOrInsert } from "@pipit/core/internal";
import { RegistryRefusal, type WatchListener } from "@pipit/registry/driver";
import { Removals } from "@pipit/registry/internal";
import { applicationsIn } from "./application-instance.ts";
import { ApplicationProviders, type ApplicationState } from "./application-providers.ts";
import { DisabledProviders, type EnabledAddresses } from "./disabled-providers.ts";
import type { MetadataReader } from "./metadata-reader.ts";
import type { Override } from "./override.ts";
import { ProviderList } from "./provider-list.ts";
import type { ServiceSettings } from "./provider-options.ts";
import type { ProviderStore, StoreWatch } from "./provider-store.ts";

/** Outlasts a connection, since a registry watches again with the same listener. */
const enabledByListener = new WeakMap<WatchListener, EnabledAddresses>();

/** Options of {@link watchProviders}. */
export interface WatchProvidersOptions {
  readonly store: ProviderStore;
  readonly metadata: MetadataReader;
  readonly settings: ServiceSettings;
}

/**
 * Watches the providers of a service, both by interface (all Dubbo versions) and by application (Dubbo 3).
 *
 * @throws Error if the connection breaks
 */
export async function watchProviders(
  options: WatchProvidersOptions,
  service: string,
  listener: WatchListener,
  signal: AbortSignal,
): Promise<void> {
  if (signal.aborted) return;
  const end = new AbortController();
  // Each application adds watches.
  setMaxListeners(0, end.signal);
  const stop = (): void => end.abort();
  signal.addEventListener("abort", stop);
  let failure: { readonly error: unknown } | undefined;
  const running = new Set<Promise<void>>();
  const watch: StoreWatch = {
    signal: end.signal,
    onIgnored: (name, error) => listener.onIgnored(name, error),
    run(task) {
      const ended = task.catch((error: unknown) => {
        failure ??= { error };
        stop();
      });
      running.add(ended);
    },
  };

  followSources(options, service, listener, watch);
  for (const task of running) await task;
  signal.removeEventListener("abort", stop);
  if (failure !== undefined) throw failure.error;
}

/** Starts a watch of each place that lists the service's providers, and reports their union. */
function followSources(
  { store, metadata, settings }: WatchProvidersOptions,
  service: string,
  listener: WatchListener,
  watch: StoreWatch,
): void {
  let byInterface: readonly string[] = [];
  const byApplication = new Map<string, ApplicationState>();
  /** The sources that have not loaded. */
  const waiting = new Set(["providers", "configurators", "mapping"]);
  let isRefused = false;
  const lastEnabled = getOrInsert(enabledByListener, listener, (): EnabledAddresses => new Map());
  const [disabled, removals] = store.hidesDisabled ? [new DisabledProviders(lastEnabled), new Removals()] : [];
  const consumer = { ...settings, overrides: [] };
  const list = new ProviderList(service, consumer, {
    onIgnored: watch.onIgnored,
    onEntries(entries, leaving = new Set()) {
      const pending = [disabled, ...byApplication.values()].flatMap((source) => source?.pending ?? []);
      const removed = removals?.next(entries, new Set(pending));
      listener.onEntries(entries, new Set([...leaving, ...(removed ?? [])]));
      rules.addApplications(entries.flatMap(({ instance }) => instance.metadata["application"] ?? []));
    },
  });

  const notify = (source: string, isComplete = true): void => {
    if (isComplete) waiting.delete(source);
    else waiting.add(source);
    // Publish no list before it is known which providers are disabled, by an override rule or under their application.
    if (watch.signal.aborted || waiting.has("configurators")) return;
    if (disabled !== undefined && !isRefused && (waiting.has("mapping") || !disabled.isLoaded)) return;
    const enabled = disabled?.filter(byInterface) ?? byInterface;
    const all = [enabled, ...Array.from(byApplication.values(), ({ urls }) => urls)].flat();
    if (all.length > 0) list.update(all);
    // If no application has a usable provider, Java also falls back to those that are listed by interface.
    else if (waiting.size === 0) list.update(byInterface);
  };
  /** Runs a watch of applications. If it is refused, the providers that are listed by interface are still reported. */
  const runForApplications = (task: Promise<void>): void => {
    const onError = (error: unknown): never => {
      isRefused = error instanceof RegistryRefusal;
      if (isRefused) notify("mapping", false);
      throw error;
    };
    watch.run(task.catch(onError));
  };
  const onOverrides = (overrides: readonly Override[]): void => {
    list.override(overrides);
    notify("configurators");
  };
  const onProviders = (urls: readonly string[]): void => {
    byInterface = urls;
    notify("providers");
  };
  const onDraining = (urls: readonly string[]): void => {
    list.setDraining(urls);
    notify("draining");
  };
  const onMapping = (mapping: string): void => {
    for (const application of applicationsIn(mapping)) {
      if (byApplication.has(application)) continue;
      const onState = (state: ApplicationState): void => {
        byApplication.set(application, state);
        disabled?.setInstances(application, state.instances);
        notify(`application ${application}`, !state.isLoading);
      };
      onState({ urls: [], instances: undefined, pending: [], isLoading: true });
      runForApplications(new ApplicationProviders({ store, metadata, application, service, onState, watch }).run());
    }
    notify("mapping");
  };

  const rules = store.watchRules(service, onOverrides, watch);
  watch.run(store.watchInterface(service, onProviders, watch));
  watch.run(store.watchDraining(service, onDraining, watch));
  runForApplications(store.watchMapping(service, onMapping, watch));
}
