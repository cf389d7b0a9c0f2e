import type { NacosClient, NacosSession } from "./client.ts";

const servicesPerPage = 500;
/** Limits a listing to 100,000 services. */
const maxPages = 200;

/** An instance in Nacos's naming service. */
export interface NacosInstance {
  readonly ip: string;
  readonly port: number;
  readonly weight: number;
  readonly metadata: Readonly<Record<string, string>>;
}

interface ServiceInfo {
  readonly name: string;
  readonly lastRefTime: number;
  readonly hosts?: readonly (NacosInstance & { readonly healthy: boolean; readonly enabled: boolean })[] | null;
}

/** The part of Nacos that a registry uses. */
export interface NacosScope {
  readonly namespace: string;
  readonly groupName: string;
}

/** The ephemeral instances of one connection. Calls must not overlap. */
export interface NacosPublisher {
  /** Resolves when the connection has closed, which removes its instances. */
  readonly ended: Promise<void>;
  /** Replaces this connection's instances of a service. */
  publish(serviceName: string, instances: readonly NacosInstance[]): Promise<void>;
  /** Whether Nacos lists all addresses that were published for the service. */
  has(serviceName: string): Promise<boolean>;
  close(): Promise<void>;
}

/** Nacos's naming service, within one namespace and group. */
export class NacosNaming {
  readonly #client: NacosClient;
  readonly #scope: NacosScope;

  constructor(client: NacosClient, scope: NacosScope) {
    this.#client = client;
    this.#scope = scope;
  }

  /** Reports the healthy and enabled instances, initially and after each change, until `signal` aborts. */
  watch(serviceName: string, onInstances: (all: readonly NacosInstance[]) => void, signal: AbortSignal): Promise<void> {
    let newestMs = Number.NEGATIVE_INFINITY;
    const accept = ({ lastRefTime, hosts }: ServiceInfo): void => {
      // A push can overtake the response to the subscription.
      if (lastRefTime < newestMs || signal.aborted) return;
      newestMs = lastRefTime;
      onInstances(usable(hosts));
    };
    return this.#client.subscribe(
      {
        key: `service ${serviceName}`,
        set: async (session, subscribe) => {
          const fields = { ...this.#scope, serviceName, subscribe, clusters: "" };
          const { serviceInfo } = await session.request<WithInfo>("SubscribeServiceRequest", fields);
          if (subscribe) accept(serviceInfo);
        },
        onPush({ type, body }) {
          if (type !== "NotifySubscriberRequest") return;
          const { serviceInfo } = body as WithInfo;
          if (serviceInfo.name.replace(/^.*@@/, "") === serviceName) accept(serviceInfo);
        },
      },
      signal,
    );
  }

  /** Reads the healthy and enabled instances once. */
  async list(serviceName: string): Promise<readonly NacosInstance[]> {
    return usable(await this.#query(await this.#client.session(), serviceName));
  }

  /** Lists the names of all services. */
  async services(): Promise<readonly string[]> {
    const session = await this.#client.session();
    const names: string[] = [];
    for (let pageNo = 1; pageNo <= maxPages; pageNo++) {
      const fields = { ...this.#scope, serviceName: "", pageNo, pageSize: servicesPerPage };
      const page = await session.request<{ count: number; serviceNames?: string[] }>("ServiceListRequest", fields);
      for (const name of page.serviceNames ?? []) names.push(name);
      if (pageNo * servicesPerPage >= page.count) break;
    }
    return names;
  }

  /** Connects if necessary, and returns the publisher for that connection. */
  async openPublisher(): Promise<NacosPublisher> {
    const session = await this.#client.session();
    /** The instances that Nacos may have, by service. */
    const published = new Map<string, readonly NacosInstance[]>();
    return {
      ended: session.ended,
      publish: async (serviceName, instances) => {
        const before = published.get(serviceName) ?? [];
        published.set(serviceName, [...new Set([...before, ...instances])]);
        await replace(session, { ...this.#scope, serviceName }, before, instances);
        if (instances.length > 0) published.set(serviceName, instances);
        else published.delete(serviceName);
      },
      has: async (serviceName) => {
        const listed = new Set((await this.#query(session, serviceName))?.map(addressOf));
        return (published.get(serviceName) ?? []).every((instance) => listed.has(addressOf(instance)));
      },
      close: async () => session.close(),
    };
  }

  async #query(session: NacosSession, serviceName: string): Promise<ServiceInfo["hosts"]> {
    const fields = { ...this.#scope, serviceName, cluster: "", healthyOnly: false };
    return (await session.request<WithInfo>("ServiceQueryRequest", fields)).serviceInfo.hosts;
  }
}

function usable(hosts: ServiceInfo["hosts"]): readonly NacosInstance[] {
  return (hosts ?? []).filter(({ healthy, enabled }) => healthy && enabled);
}

interface WithInfo {
  readonly serviceInfo: ServiceInfo;
}

/**
 * In Alibaba's server, each request replaces or removes all of a connection's instances of the service; in r-nacos, it
 * affects only the given addresses. Deregistering the old addresses and then registering all instances suits both.
 */
async function replace(
  session: NacosSession,
  service: object,
  before: readonly NacosInstance[],
  instances: readonly NacosInstance[],
): Promise<void> {
  for (const old of new Map(before.map((instance) => [addressOf(instance), instance])).values()) {
    const next = instances.findLast((instance) => addressOf(instance) === addressOf(old));
    // r-nacos takes the weight 1 in an update for "unchanged".
    if (next !== undefined && (next.weight !== 1 || old.weight === 1)) continue;
    await session.request("InstanceRequest", { ...service, type: "deregisterInstance", instance: complete(old) });
  }
  const all = instances.map(complete);
  if (all.length > 1) {
    await session.request("BatchInstanceRequest", { ...service, type: "batchRegisterInstance", instances: all });
  } else if (all.length === 1) {
    await session.request("InstanceRequest", { ...service, type: "registerInstance", instance: all[0] });
  }
}

function complete(instance: NacosInstance): object {
  return { ...instance, healthy: true, enabled: true, ephemeral: true, clusterName: "DEFAULT" };
}

/** Names an instance, as `ip:port`. */
export function addressOf({ ip, port }: NacosInstance): string {
  return `${ip}:${port}`;
}
