import { getOrInsert, printWarning } from "@pipit/core/internal";
import type { EntrySession, RemoteEntry, RenamingDriver } from "../remote/driver.ts";
import { entryName } from "../remote/entry-format.ts";
import { decodeMetadata, encodeMetadata, fieldIn, recordsFor } from "../remote/entry-metadata.ts";
import { RecordList } from "../remote/record-list.ts";
import type { Clock } from "@pipit/registry";
import { maxMetadataChars, newestFirst, withCurrentMetadata, withRevision } from "./metadata-revisions.ts";
import { addressOf, type NacosInstance, type NacosPublisher } from "./naming.ts";
import type { OpenedNacos } from "./open-client.ts";
import { Removals } from "./removals.ts";

/** Stores each entry as an ephemeral instance of the Nacos service that `nameOf` returns. */
export function nacosDriver(opened: OpenedNacos, nameOf: (service: string) => string): RenamingDriver {
  const { client, naming, server, ttlMs, clock } = opened;
  const instanceOf = instanceEncoder(clock);
  return {
    server,
    ttlMs,
    assertService: nameOf,
    assertCanRegister: nameOf,
    openSession: async () => sessionOf(await naming.openPublisher(), nameOf, instanceOf),
    services: () => naming.services(),
    async readUnder(name, listener) {
      const parse = (found: NacosInstance): RemoteEntry => entryOf(found, fieldIn(found.metadata, "service") ?? name);
      const revised = (await naming.list(name)).map((found) => withCurrentMetadata(found, name));
      return new RecordList(listener, addressOf, parse).parse(newestFirst(revised));
    },
    watch(service, listener, signal) {
      const revised = new RecordList(listener, addressOf, (found) => withCurrentMetadata(found, service));
      const list = new RecordList(listener, addressOf, (found: NacosInstance) => entryOf(found, service));
      const removals = new Removals();
      const onInstances = (all: readonly NacosInstance[]): void => {
        const records = recordsFor(service, newestFirst(revised.parse(all)), ({ metadata }) => metadata);
        const entries = list.parse(records, (record) => record);
        listener.onEntries(entries, removals.next(entries));
      };
      return naming.watch(nameOf(service), onInstances, signal);
    },
    close: () => client.close(),
  };
}

function sessionOf(
  publisher: NacosPublisher,
  nameOf: (service: string) => string,
  instanceOf: (entry: RemoteEntry) => NacosInstance,
): EntrySession {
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

/**
 * Returns a function that converts entries to Nacos's instances. A draining instance has weight 0, which Nacos's clients
 * skip. Disabling it would hide it from Pipit's clients too.
 */
function instanceEncoder(clock: Clock): (entry: RemoteEntry) => NacosInstance {
  // An entry that is written again keeps its revision, or the console would save one more copy of the same metadata.
  const revisions = new WeakMap<RemoteEntry, number>();
  let lastRevision = 0;
  const nextRevision = (): number => (lastRevision = Math.max(Math.floor(clock.now()), lastRevision + 1));
  let hasWarned = false;
  return (entry) => {
    const { service, host, port, weight } = entry.instance;
    const plain = encodeMetadata(entry, entry.draining ? weight : undefined);
    const metadata = withRevision(plain, getOrInsert(revisions, entry, nextRevision));
    if (metadata === undefined && !hasWarned) {
      hasWarned = true;
      printWarning(
        `The metadata of ${service} does not fit twice into Nacos's limit of ${maxMetadataChars} characters. After a ` +
          "change in the Nacos console, clients may keep seeing this instance's old state and tag. Shorten the metadata",
        "PipitWarning",
      );
    }
    return { ip: host, port, weight: entry.draining ? 0 : weight, metadata: metadata ?? plain };
  };
}

function entryOf(found: NacosInstance, service: string): RemoteEntry {
  const { ip, port, weight, metadata } = found;
  return decodeMetadata({ id: addressOf(found), service, host: ip, port, weight }, metadata);
}
