import type { EntrySession, RegistryDriver, RemoteEntry } from "../driver/index.ts";
import { entryName } from "../remote/entry-format.ts";
import { decodeMetadata, encodeMetadata, recordsFor } from "../remote/entry-metadata.ts";
import { RecordList } from "../remote/record-list.ts";
import { addressOf, type NacosInstance, type NacosPublisher } from "./naming.ts";
import type { OpenedNacos } from "./open-client.ts";

/** Stores each entry as an ephemeral instance of the Nacos service that `nameOf` returns. */
export function nacosDriver(opened: OpenedNacos, nameOf: (service: string) => string): RegistryDriver {
  const { client, naming, server, ttlMs } = opened;
  return {
    server,
    ttlMs,
    assertService: nameOf,
    openSession: async () => sessionOf(await naming.openPublisher(), nameOf),
    services: () => naming.services(),
    watch(service, listener, signal) {
      const list = new RecordList(listener, addressOf, (found: NacosInstance) => entryOf(found, service));
      const onInstances = (all: readonly NacosInstance[]): void =>
        listener.onEntries(list.parse(recordsFor(service, all, ({ metadata }) => metadata)));
      return naming.watch(nameOf(service), onInstances, signal);
    },
    close: () => client.close(),
  };
}

function sessionOf(publisher: NacosPublisher, nameOf: (service: string) => string): EntrySession {
  /** This session's instances, by the service's name in Nacos and the entry's name. */
  const services = new Map<string, ReadonlyMap<string, NacosInstance>>();
  const write = async (entry: RemoteEntry, instance: NacosInstance | undefined): Promise<void> => {
    const name = nameOf(entry.instance.service);
    const instances = new Map(services.get(name));
    const key = `${entry.instance.service} ${entryName(entry)}`;
    if (instance === undefined) instances.delete(key);
    else instances.set(key, instance);
    await publisher.publish(name, [...instances.values()]);
    services.set(name, instances);
  };
  return {
    ended: publisher.ended,
    put: async (entry) => write(entry, instanceOf(entry)),
    remove: (entry) => write(entry, undefined),
    has: ({ instance }) => publisher.has(nameOf(instance.service)),
    close: () => publisher.close(),
  };
}

/** A draining instance has weight 0, which Nacos's clients skip. Disabling it would hide it from Pipit's clients too. */
function instanceOf(entry: RemoteEntry): NacosInstance {
  const { host, port, weight } = entry.instance;
  const metadata = encodeMetadata(entry, entry.draining ? weight : undefined);
  return { ip: host, port, weight: entry.draining ? 0 : weight, metadata };
}

function entryOf(found: NacosInstance, service: string): RemoteEntry {
  const { ip, port, weight, metadata } = found;
  return decodeMetadata({ id: addressOf(found), service, host: ip, port, weight }, metadata);
}
