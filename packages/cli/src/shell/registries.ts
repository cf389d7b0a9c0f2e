/** Opens the registry that an address such as `etcd:HOST:2379` names. */
import { escapeLine, messageOf } from "@pipit/core/internal";
import {
  type GossipRegistry,
  gossipRegistry,
  type GossipRegistryEvent,
  type InstanceView,
  type Registry,
} from "@pipit/registry";
import type { RegistryTlsOptions, RemoteRegistryEvent } from "@pipit/registry-drivers/etcd";
import { readSecret } from "./secrets.ts";
import { UsageError, withUsageErrors } from "../support/usage-error.ts";
import type { Terminal } from "./terminal.ts";

/** The command-line options that describe a registry. */
export interface RegistryOptions {
  readonly cluster: string | undefined;
  readonly host: string | undefined;
  readonly prefix: string | undefined;
  readonly loginUrl: string | undefined;
  readonly apiServer: string | undefined;
  readonly serviceLabel: string | undefined;
  /** Whether gossip, the admin token and a registry's credentials may be sent to other machines unencrypted. */
  readonly allowPlaintext: boolean;
}

/** A registry that a command reads, and must close. */
export interface OpenRegistry {
  readonly registry: Registry;
  readonly services: () => Promise<readonly string[]>;
  /** If servers may register under other names: lists a name's instances, each with the service that registered it. */
  readonly listUnder?: (name: string) => Promise<readonly InstanceView[]>;
  /** True if the names are the platform's rather than those of contracts, so that no service name selects among them. */
  readonly hasOwnNames?: boolean;
}

interface Settings extends RegistryOptions {
  /** The comma-separated parts of the address after its scheme. */
  readonly parts: readonly string[];
  readonly user: string | undefined;
  readonly password: string | undefined;
  readonly token: string | undefined;
  /** Undefined unless a CA or a client certificate is set. */
  readonly tls: RegistryTlsOptions | undefined;
  readonly onEvent: (event: RemoteRegistryEvent) => void;
  readonly environment: Terminal["environment"];
}

/** The registries by scheme. Their modules are loaded on demand. */
const schemes: Readonly<Record<string, (settings: Settings) => Promise<OpenRegistry>>> = {
  async gossip(settings) {
    const registry = await joinGossip(settings.parts, settings, settings.environment);
    return { registry, services: async () => registry.services() };
  },
  async etcd({ parts, user, password, tls, allowPlaintext, prefix, onEvent }) {
    const { etcdRegistry } = await import("@pipit/registry-drivers/etcd");
    const endpoints = parts.map((part) => toUrl(part, tls));
    return remote(parts, () => etcdRegistry({ endpoints, user, password, tls, allowPlaintext, prefix, onEvent }));
  },
  async zookeeper({ parts, user, password, tls, allowPlaintext, prefix, onEvent }) {
    const { zookeeperRegistry } = await import("@pipit/registry-drivers/zookeeper");
    const options = { servers: parts, user, password, tls, allowPlaintext, root: prefix, onEvent };
    return remote(parts, () => zookeeperRegistry(options));
  },
  async consul({ parts, token, tls, allowPlaintext, onEvent }) {
    const { consulRegistry } = await import("@pipit/registry-drivers/consul");
    if (parts.length > 1) throw new UsageError("consul: takes the address of one agent");
    return renaming(parts, () =>
      consulRegistry({ agent: toUrl(parts.join(), tls), token, tls, allowPlaintext, onEvent }),
    );
  },
  async nacos({ parts, user, password, tls, allowPlaintext, prefix, loginUrl, onEvent }) {
    const { nacosRegistry } = await import("@pipit/registry-drivers/nacos");
    const [namespace, nacosGroup] = prefix?.split(/\/(.*)/s) ?? [];
    const options = { servers: parts, namespace, nacosGroup, user, password, tls, allowPlaintext, onEvent };
    return renaming(parts, () => nacosRegistry({ ...options, loginUrls: loginUrl?.split(",") }));
  },
  async kubernetes({ parts, apiServer: server, serviceLabel, token, tls, allowPlaintext, onEvent }) {
    const { kubernetesRegistry } = await import("@pipit/registry-drivers/kubernetes");
    const options = { server, namespace: server && "default", serviceLabel, token, tls, allowPlaintext, onEvent };
    const registry = withUsageErrors(() => kubernetesRegistry({ ...options, listsUnready: true }));
    return { registry, services: async () => parts, hasOwnNames: true };
  },
};

/** Whether an address names a registry. `etcd:2379` does not: it is a host and a port. */
export function isRegistry(address: string): boolean {
  return Object.hasOwn(schemes, /^([a-z]+):(?!\d+(?:$|[,/?]))/.exec(address)?.[1] ?? "");
}

/** Opens a registry. An address without a scheme is a gossip seed. @throws UsageError for an invalid address or option */
export function openRegistry(address: string, options: RegistryOptions, terminal: Terminal): Promise<OpenRegistry> {
  const { environment } = terminal;
  const [user, password, token, ca, cert, key] = ["USER", "PASSWORD", "TOKEN", "CA", "CERT", "KEY"].map((name) =>
    readSecret(`PIPIT_REGISTRY_${name}`, environment),
  );
  const tls = (ca ?? cert ?? key) === undefined ? undefined : { ca, cert, key };
  const onEvent = (event: RemoteRegistryEvent): void => {
    if (event.type === "entryIgnored")
      terminal.printError(escapeLine(`Ignoring ${event.name}: ${messageOf(event.error)}`));
  };
  const { scheme, parts } = parseRegistry(address);
  const open = schemes[scheme] as (typeof schemes)[string];
  return open({ ...options, parts, user, password, token, tls, onEvent, environment });
}

/** Splits a registry's address. @throws UsageError if it contains credentials, or has an unknown scheme */
export function parseRegistry(address: string): { readonly scheme: string; readonly parts: readonly string[] } {
  if (/[@?]/.test(address)) throw new UsageError("A registry's address takes no credentials or query");
  const [, scheme = "", rest = ""] =
    /^(\w+):(?:\/\/)?(.*)$/s.exec(isRegistry(address) ? address : `gossip:${address}`) ?? [];
  if (!isRegistry(address) && /^[a-z]{2,}:(?!\d+(?:$|,))/.test(address)) {
    throw new UsageError(`Unknown registry "${address}". Begin it with ${Object.keys(schemes).join(":, ")}:`);
  }
  return { scheme, parts: rest.split(",") };
}

/** Opens a registry on servers. Its client moves to the next server after a failure, so each gets one try. */
async function remote(servers: readonly string[], create: () => Registry): Promise<OpenRegistry> {
  const { listServices } = await import("@pipit/registry-drivers/internal");
  const registry = withUsageErrors(create);
  const services = (tries = servers.length): Promise<readonly string[]> =>
    tries > 1 ? listServices(registry).catch(() => services(tries - 1)) : listServices(registry);
  return { registry, services };
}

/** Opens a registry whose servers may register under other names, by the option `names`. */
async function renaming(servers: readonly string[], create: () => Registry): Promise<OpenRegistry> {
  const { listUnder } = await import("@pipit/registry-drivers/internal");
  const opened = await remote(servers, create);
  return { ...opened, listUnder: (name) => listUnder(opened.registry, name) };
}

function toUrl(address: string, tls: RegistryTlsOptions | undefined): string {
  return address.includes("://") ? address : `${tls === undefined ? "http" : "https"}://${address}`;
}

/** Observes a gossip cluster without becoming a member. Resolves once its state has arrived. */
export async function joinGossip(
  seeds: readonly string[],
  { cluster, host, allowPlaintext }: RegistryOptions,
  environment: Terminal["environment"],
): Promise<GossipRegistry> {
  const key = readSecret("GOSSIP_KEY", environment);
  const keys = key === undefined ? undefined : [Buffer.from(key, "base64")];
  let onEvent: (event: GossipRegistryEvent) => void = () => {};
  const registry = withUsageErrors(() =>
    gossipRegistry({ seeds, member: false, host, cluster, keys, allowPlaintext, onEvent: (event) => onEvent(event) }),
  );
  const joined = new Promise<void>((resolve, reject) => {
    onEvent = (event) => {
      const why = joinFailureOf(event);
      if (why !== undefined) reject(new Error(`Cannot join the cluster at ${seeds.join(", ")}: ${why}`));
      else if (event.type === "joined") resolve();
    };
  });
  try {
    await Promise.all([registry.open(), joined]);
    await registry.list("any"); // waits for the initial sync, whatever the name
    return registry;
  } catch (error) {
    await registry.close();
    throw error;
  }
}

/** The reason why joining the cluster failed, or undefined if the event is not a join failure. */
function joinFailureOf(event: GossipRegistryEvent): string | undefined {
  switch (event.type) {
    case "keyMismatch":
      return "key mismatch; set GOSSIP_KEY to the cluster's key, in base64";
    case "clusterMismatch":
      return "cluster name mismatch; pass the name with --cluster";
    case "seedFailed":
      return (event.error as Error).message;
    case "notJoined":
      return "no response from the seed";
    default:
      return undefined;
  }
}
