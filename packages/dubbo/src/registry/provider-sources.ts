/**
 * Decides which providers a watch of a service publishes. The watch's sources load independently:
 *
 * - overrides, and providers by interface: loading → loaded.
 * - mapping: loading → loaded, and from either state → refused, which is final.
 * - each application in the mapping: instances unknown → metadata loading ⇄ loaded.
 */
import type { ApplicationState } from "./application-providers.ts";

/** The latest state of each registry record that determines a service's providers. */
export interface ProviderSources {
  overrides: "loading" | "loaded";
  /** The encoded provider URLs that are registered by interface; undefined while loading. */
  byInterface: readonly string[] | undefined;
  /** The list of the service's applications. `refused` if the registry denies access to the list or an application. */
  mapping: "loading" | "loaded" | "refused";
  readonly byApplication: Map<string, ApplicationState>;
}

/**
 * Whether it is known which providers are disabled. Nothing may be published earlier.
 *
 * @param hidesDisabled whether providers can be disabled under their application, besides by an override rule
 */
export function knowsDisabled({ overrides, mapping, byApplication }: ProviderSources, hidesDisabled: boolean): boolean {
  if (overrides === "loading") return false;
  if (!hidesDisabled || mapping === "refused") return true;
  return mapping === "loaded" && [...byApplication.values()].every(({ instances }) => instances !== undefined);
}

/**
 * Returns the provider URLs to publish, or undefined if there are none so far and a source has not loaded.
 *
 * @param enabled the URLs by interface, without the providers that are disabled under their application
 */
export function urlsToPublish(sources: ProviderSources, enabled: readonly string[]): readonly string[] | undefined {
  const applications = [...sources.byApplication.values()];
  const all = [...enabled, ...applications.flatMap(({ urls }) => urls)];
  if (all.length > 0) return all;
  if (sources.mapping !== "loaded" || applications.some(({ isLoading }) => isLoading)) return undefined;
  // If no application has a usable provider, Java also falls back to those that are listed by interface.
  return sources.byInterface;
}
