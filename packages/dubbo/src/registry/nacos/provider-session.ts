import type { EntrySession, RemoteEntry } from "@pipit/registry-drivers/driver";
import type { NacosInstance } from "@pipit/registry-drivers/internal";
import { describeInstance, mappingWith } from "../application-instance.ts";
import { mappedParameter } from "../disabled-providers.ts";
import type { DubboUrl } from "../dubbo-url.ts";
import { drainingUrl, providerUrls } from "../provider-url.ts";
import {
  drainingName,
  ignoreRefusal,
  mappingKey,
  metadataKey,
  type NacosLayout,
  nacosName,
  providersName,
} from "./layout.ts";

/** Opens a session that registers providers as ephemeral instances: by interface, by application, or both. */
export async function openProviderSession(layout: NacosLayout): Promise<EntrySession> {
  const { naming, configuration, application, registerMode } = layout;
  const publisher = await naming.openPublisher();
  const byInterface = registerMode !== "instance";
  const byApplication = registerMode !== "interface";
  /** The provider URLs of each entry that was written. */
  let written: ReadonlyMap<string, readonly DubboUrl[]> = new Map();
  /** The URL of each entry that is not serving. */
  const draining = new Map<string, DubboUrl>();
  const instancesOf = (service: string, urls: readonly DubboUrl[]): NacosInstance[] =>
    urls.filter((url) => url.service === service).map((url) => providerOf(url, byApplication));

  const writeDraining = async (entry: RemoteEntry, url: DubboUrl | undefined): Promise<void> => {
    const { service } = entry.instance;
    if (url === undefined) draining.delete(keyOf(entry));
    else draining.set(keyOf(entry), url);
    await publisher.publish(drainingName(service), instancesOf(service, [...draining.values()])).catch(ignoreRefusal);
  };
  const write = async (entry: RemoteEntry, urls: readonly DubboUrl[]): Promise<void> => {
    const { service } = entry.instance;
    const next = new Map(written).set(keyOf(entry), urls);
    if (urls.length === 0) next.delete(keyOf(entry));
    const all = [...next.values()].flat();
    // The documents come first: if Nacos denies them, no consumer must find the provider.
    const instances = byApplication ? await prepareInstances(all, layout) : undefined;
    if (byApplication && urls.length > 0) await addToMapping(service, layout);
    if (byInterface) await publisher.publish(providersName(service, layout), instancesOf(service, all));
    if (instances !== undefined) await publisher.publish(nacosName(application), instances);
    written = next;
  };
  return {
    ended: publisher.ended,
    async put(entry) {
      await write(entry, providerUrls(entry, layout));
      await writeDraining(entry, drainingUrl(entry, layout));
    },
    async remove(entry) {
      await write(entry, []);
      await writeDraining(entry, undefined);
    },
    async has(entry) {
      if (!written.has(keyOf(entry))) return true;
      const { service } = entry.instance;
      if (byInterface && !(await publisher.has(providersName(service, layout)))) return false;
      if (!byApplication) return true;
      const { content } = await configuration.read(mappingKey(service));
      return mappingWith(content, application) === undefined && publisher.has(nacosName(application));
    },
    close: () => publisher.close(),
  };
}

function keyOf({ instance: { service, id, generation } }: RemoteEntry): string {
  return JSON.stringify([service, id, generation]);
}

function providerOf({ scheme, host, port, service, parameters }: DubboUrl, isMapped: boolean): NacosInstance {
  const metadata = { ...Object.fromEntries(parameters), category: "providers", protocol: scheme, path: service };
  return { ip: host, port, weight: 1, metadata: isMapped ? { ...metadata, [mappedParameter]: "true" } : metadata };
}

/** Stores the service metadata of each port, and returns their instances. Nacos identifies an instance by its address. */
async function prepareInstances(
  urls: readonly DubboUrl[],
  { configuration, application }: NacosLayout,
): Promise<NacosInstance[]> {
  const ports = new Map<string, [DubboUrl, ...DubboUrl[]]>();
  for (const url of urls) {
    // The newest URL comes first, because it supplies the instance's generation.
    ports.set(`${url.host} ${url.port}`, [url, ...(ports.get(`${url.host} ${url.port}`) ?? [])]);
  }
  const prepare = async (ofPort: [DubboUrl, ...DubboUrl[]]): Promise<NacosInstance> => {
    const { record, revision, metadata } = describeInstance(application, ofPort);
    const key = metadataKey(application, revision);
    if ((await configuration.read(key)).content === "") await configuration.write(key, metadata);
    return { ip: record.host, port: record.port, weight: 1, metadata: record.metadata };
  };
  return Promise.all(Array.from(ports.values(), prepare));
}

/** Fails if another application changes the mapping at the same time; `remoteRegistry` then tries again. */
async function addToMapping(service: string, { configuration, application }: NacosLayout): Promise<void> {
  const known = await configuration.read(mappingKey(service));
  const mapping = mappingWith(known.content, application);
  if (mapping !== undefined) await configuration.write(mappingKey(service), mapping, known);
}
