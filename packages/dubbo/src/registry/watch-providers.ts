import { setMaxListeners } from "node:events";
import type { WatchListener } from "@pipit/registry/driver";
import { applicationsIn } from "./application-instance.ts";
import { ApplicationProviders } from "./application-providers.ts";
import type { MetadataReader } from "./metadata-reader.ts";
import type { Override } from "./override.ts";
import { ProviderList } from "./provider-list.ts";
import type { ServiceSettings } from "./provider-options.ts";
import type { ProviderStore, StoreWatch } from "./provider-store.ts";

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
  { store, metadata, settings }: WatchProvidersOptions,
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

  const consumer = { ...settings, overrides: [] };
  const list = new ProviderList(service, consumer, {
    onIgnored: watch.onIgnored,
    onEntries(entries, leaving) {
      listener.onEntries(entries, leaving);
      rules.addApplications(entries.flatMap(({ instance }) => instance.metadata["application"] ?? []));
    },
  });
  /** The service's provider URLs, grouped by source: its interface-level registrations, or one Dubbo 3 application. */
  const urls = new Map<string, readonly string[]>();
  const waiting = new Set(["providers", "configurators", "mapping"]);
  const notify = (source: string, found: readonly string[], isComplete = true): void => {
    if (end.signal.aborted) return;
    urls.set(source, found);
    if (isComplete) waiting.delete(source);
    else waiting.add(source);
    const all = [...urls.values()].flat();
    // Publish an empty list only once all sources have loaded, and no list before the override rules.
    if (!waiting.has("configurators") && (waiting.size === 0 || all.length > 0)) list.update(all);
  };
  const onOverrides = (overrides: readonly Override[]): void => {
    list.override(overrides);
    notify("configurators", []);
  };
  const onMapping = (mapping: string): void => {
    for (const application of applicationsIn(mapping)) {
      const source = `application ${application}`;
      if (urls.has(source)) continue;
      notify(source, [], false);
      const onUrls = (found: readonly string[], isComplete: boolean): void => notify(source, found, isComplete);
      watch.run(new ApplicationProviders({ store, metadata, application, service, onUrls, watch }).run());
    }
    notify("mapping", []);
  };

  const rules = store.watchRules(service, onOverrides, watch);
  watch.run(store.watchInterface(service, (found) => notify("providers", found), watch));
  watch.run(store.watchMapping(service, onMapping, watch));
  for (const task of running) await task;
  signal.removeEventListener("abort", stop);
  if (failure !== undefined) throw failure.error;
}
