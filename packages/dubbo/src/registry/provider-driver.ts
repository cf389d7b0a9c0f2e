import type { OpenedZooKeeper, RegistryDriver } from "@pipit/registry/internal";
import { watchProviders } from "./watch-providers.ts";
import { MetadataReader } from "./metadata-reader.ts";
import { openProviderSession, type ProviderSessionOptions } from "./provider-session.ts";

/** Options of {@link providerDriver}. */
export interface ProviderDriverOptions extends OpenedZooKeeper, ProviderSessionOptions {}

/** A registry driver for Dubbo's ZooKeeper layout. */
export function providerDriver(options: ProviderDriverOptions): RegistryDriver {
  const { client, server, ttlMs, root, applicationRoot, application, version, group } = options;
  const reading = { application, version, group, overrides: [] };
  const following = { client, metadata: new MetadataReader(client, root), root, applicationRoot, reading };
  return {
    server,
    ttlMs,
    openSession: () => openProviderSession(options),
    follow: (service, listener, signal) => watchProviders(following, service, listener, signal),
    close: () => client.close(),
  };
}
