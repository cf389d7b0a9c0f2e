import { describeValue } from "@pipit/core/internal";
import type { Registry } from "@pipit/registry";
import {
  checkRemoteOptions,
  type OpenedZooKeeper,
  openZooKeeper,
  type RegistryDriver,
  remoteRegistry,
  type RemoteRegistryOptions,
  zooKeeperServerOptionNames,
  type ZooKeeperServerOptions,
} from "@pipit/registry/internal";
import { openProviderSession, type ProviderSessionOptions, type RegisterMode } from "./provider-session.ts";
import { watchProviders } from "./watch-providers.ts";
import { MetadataReader } from "./metadata-reader.ts";

/** Options of {@link dubboRegistry}. */
export interface DubboRegistryOptions extends RemoteRegistryOptions, ZooKeeperServerOptions {
  /** The parent znode of Dubbo's services, which Java calls the registry's `group`. Default `/dubbo`. */
  readonly root?: string | undefined;
  /** Application name, used by Dubbo 3's application-level discovery. Default `pipit`. */
  readonly application?: string | undefined;
  /**
   * How servers register, like Java's `dubbo.application.register-mode`: by `interface` (all Dubbo versions), by
   * application (`instance`, Dubbo 3 only), or both. Clients always read both. Default `all`.
   */
  readonly registerMode?: RegisterMode | undefined;
  /** Service version, as for `dubbo()`. Providers of other versions are ignored; `*` accepts all. Default: no version. */
  readonly version?: string | undefined;
  /** Service group, as for `dubbo()`. Providers of other groups are ignored; `*` accepts all. Default: no group. */
  readonly group?: string | undefined;
}

const ownOptionNames = {
  ...zooKeeperServerOptionNames,
  root: 1,
  application: 1,
  registerMode: 1,
  version: 1,
  group: 1,
};

const registerModes: ReadonlySet<unknown> = new Set<RegisterMode>(["all", "interface", "instance"]);

/**
 * Creates a registry that uses Dubbo's ZooKeeper layout, so that Pipit and Java consumers and providers discover each
 * other. During a ZooKeeper outage, calls continue with the last known providers.
 *
 * @example
 * const registry = dubboRegistry({ servers: ["zk-1:2181"] });
 * const client = createClient({ target: registry, transport: dubbo() });
 * @throws TypeError or RangeError that names the invalid option
 */
export function dubboRegistry(options: DubboRegistryOptions = {}): Registry {
  checkRemoteOptions("dubboRegistry", options, ownOptionNames);
  const { root = "/dubbo", application = "pipit", registerMode = "all", version, group } = options;
  if (!registerModes.has(registerMode)) {
    throw new TypeError(
      `Option registerMode: expected "all", "interface" or "instance", got ${describeValue(registerMode)}`,
    );
  }
  if (!/^[^/\s,]+$/.test(application)) {
    throw new TypeError(
      `Option application is ${describeValue(application)}, expected a name without spaces, "/" and ","`,
    );
  }
  // Java stores applications in /services for the default root, and under the root itself otherwise.
  const applicationRoot = root === "/dubbo" ? "/services" : root;
  const opened = openZooKeeper(options, root, applicationRoot);
  const driver = providerDriver({ ...opened, root, applicationRoot, application, registerMode, version, group });
  return remoteRegistry(driver, options);
}

/** Options of {@link providerDriver}. */
interface ProviderDriverOptions extends OpenedZooKeeper, ProviderSessionOptions {}

/** A registry driver for Dubbo's ZooKeeper layout. */
function providerDriver(options: ProviderDriverOptions): RegistryDriver {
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
