import { describeValue } from "@pipit/core/internal";
import type { Registry } from "@pipit/registry";
import {
  checkRemoteOptions,
  openZooKeeper,
  remoteRegistry,
  type RemoteRegistryOptions,
  type ZooKeeperServerOptions,
  zooKeeperServerOptionNames,
} from "@pipit/registry/internal";
import { providerDriver } from "./provider-driver.ts";
import type { RegisterMode } from "./provider-session.ts";

/** Options of {@link dubboRegistry}. */
export interface DubboRegistryOptions extends RemoteRegistryOptions, ZooKeeperServerOptions {
  /** The node below which Dubbo has its services, which Java calls the registry's `group`. Default `/dubbo`. */
  readonly root?: string | undefined;
  /** Name of this application, by which Dubbo 3 finds it. Default `pipit`. */
  readonly application?: string | undefined;
  /**
   * How servers register, as Java's `dubbo.application.register-mode`: by `interface`, where all versions of Dubbo look, by application (`instance`),
   * where only Dubbo 3 looks, or both. Clients look at both. Default `all`.
   */
  readonly registerMode?: RegisterMode | undefined;
  /** Version of the services, as for `dubbo()`. Providers of other versions are left out. Default: those without a version. */
  readonly version?: string | undefined;
  /** Group of the services, as for `dubbo()`. Providers of other groups are left out. Default: those without a group. */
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
 * Creates a registry that shares the entries of Java's consumers and providers in ZooKeeper: both find each other. While ZooKeeper is away, the last
 * known providers stay, and calls go on.
 *
 * @example
 * const registry = dubboRegistry({ servers: ["zk-1:2181"] });
 * const client = createClient({ target: registry, transport: dubbo() });
 * @throws TypeError or RangeError that names the wrong option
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
  const opened = openZooKeeper(options, root);
  // Java has applications beside /dubbo, but below any other root.
  const applicationRoot = root === "/dubbo" ? "/services" : root;
  const driver = providerDriver({ ...opened, root, applicationRoot, application, registerMode, version, group });
  return remoteRegistry(driver, options);
}
