import { setMaxListeners } from "node:events";
import { getOrInsert } from "@pipit/core/internal";
import { RegistryRefusal, type WatchListener } from "@pipit/registry-drivers/driver";
import { Removals } from "@pipit/registry-drivers/internal";
import { applicationsIn } from "./application-instance.ts";
import { ApplicationProviders, type ApplicationState } from "./application-providers.ts";
import { DisabledProviders, type EnabledAddresses } from "./disabled-providers.ts";
import type { MetadataReader } from "./metadata-reader.ts";
import type { Override } from "./override.ts";
import { ProviderList } from "./provider-list.ts";
import type { ServiceSettings } from "./provider-options.ts";
import { knowsDisabled, type ProviderSources, urlsToPublish } from "./provider-sources.ts";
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
  const byApplication = new Map<string, ApplicationState>();
  const sources: ProviderSources = { overrides: "loading", byInterface: undefined, mapping: "loading", byApplication };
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

  const publish = (): void => {
    if (watch.signal.aborted || !knowsDisabled(sources, store.hidesDisabled)) return;
    const listed = sources.byInterface ?? [];
    const enabled = disabled?.filter(listed) ?? listed;
    const urls = urlsToPublish(sources, enabled);
    if (urls !== undefined) list.update(urls);
  };
  /** Runs a watch of applications. If it is refused, the providers that are listed by interface are still reported. */
  const runForApplications = (task: Promise<void>): void => {
    const onError = (error: unknown): never => {
      if (error instanceof RegistryRefusal) {
        sources.mapping = "refused";
        publish();
      }
      throw error;
    };
    watch.run(task.catch(onError));
  };
  const onOverrides = (overrides: readonly Override[]): void => {
    list.override(overrides);
    sources.overrides = "loaded";
    publish();
  };
  const onProviders = (urls: readonly string[]): void => {
    sources.byInterface = urls;
    publish();
  };
  const onDraining = (urls: readonly string[]): void => {
    list.setDraining(urls);
    publish();
  };
  const onMapping = (mapping: string): void => {
    for (const application of applicationsIn(mapping)) {
      if (byApplication.has(application)) continue;
      const onState = (state: ApplicationState): void => {
        byApplication.set(application, state);
        disabled?.setInstances(application, state.instances);
        publish();
      };
      onState({ urls: [], instances: undefined, pending: [], isLoading: true });
      runForApplications(new ApplicationProviders({ store, metadata, application, service, onState, watch }).run());
    }
    if (sources.mapping === "loading") sources.mapping = "loaded";
    publish();
  };

  const rules = store.watchRules(service, onOverrides, watch);
  watch.run(store.watchInterface(service, onProviders, watch));
  watch.run(store.watchDraining(service, onDraining, watch));
  runForApplications(store.watchMapping(service, onMapping, watch));
}
