import { setTimeout } from "node:timers/promises";
import { dubboRegistry } from "@pipit/dubbo/zookeeper";
import type { Instance, Registry } from "pipit";
import { dubboNacosRegistry } from "pipit/dubbo/nacos";
import { consulRegistry } from "pipit/registry/consul";
import { etcdRegistry } from "pipit/registry/etcd";
import { nacosRegistry } from "pipit/registry/nacos";
import { zookeeperRegistry } from "pipit/registry/zookeeper";

/** Opens a namespace in a registry of some kind. `json` has the options that lead to its server. */
export function openRegistry(application: string, kind: string, namespace: string, json: string): Registry {
  const options = JSON.parse(json) as { servers: string[]; endpoints: string[]; agent: string };
  if (kind === "etcd") return etcdRegistry({ ...options, prefix: `${namespace}/` });
  if (kind === "zookeeper") return zookeeperRegistry({ ...options, root: `/${namespace}` });
  if (kind === "dubbo") return dubboRegistry({ ...options, root: `/${namespace}`, application });
  if (kind === "consul") return consulRegistry({ ...options, names: (contract) => `${namespace}-${contract}` });
  if (kind === "nacos") return nacosRegistry({ ...options, namespace });
  return dubboNacosRegistry({ ...options, namespace, application });
}

/** Waits until a registry lists `count` instances of `earlier.Names`, and returns them, ordered by port. */
export async function entriesOf(registry: Registry, count: number): Promise<Instance[]> {
  for (let tries = 0; ; tries++) {
    const { instances } = await registry.list("earlier.Names");
    if (instances.length === count || tries === 600) return instances.toSorted((a, b) => a.port - b.port);
    await setTimeout(100);
  }
}
