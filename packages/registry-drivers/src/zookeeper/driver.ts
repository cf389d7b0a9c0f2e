import type { EntrySession, WatchListener, RegistryDriver, RemoteEntry } from "../remote/driver.ts";
import { encodeEntry, entryName, fromPathParts, pathPart } from "../remote/entry-format.ts";
import { EntryList } from "../remote/entry-list.ts";
import type { ZooKeeperClient } from "./client.ts";
import type { OpenedZooKeeper } from "./open-client.ts";

/** Options of {@link zooKeeperDriver}. */
export interface ZooKeeperDriverOptions extends OpenedZooKeeper {
  /** The parent znode of all entries, such as `/pipit`. */
  readonly root: string;
}

/** Stores each entry as JSON in the ephemeral znode `{root}/{service}/{id}:{generation}`. */
export function zooKeeperDriver({ client, server, serverCount, root, ttlMs }: ZooKeeperDriverOptions): RegistryDriver {
  const folderOf = (service: string): string => `${root}/${pathPart(service)}`;
  return {
    server,
    serverCount,
    ttlMs,
    openSession: () => openSession(client, folderOf),
    services: async () => fromPathParts(await client.children(root)),
    watch: (service, listener, signal) => watch(client, folderOf(service), service, listener, signal),
    close: () => client.close(),
  };
}

async function openSession(client: ZooKeeperClient, folderOf: (service: string) => string): Promise<EntrySession> {
  const { ended } = await client.session();
  const pathOf = (entry: RemoteEntry): string => `${folderOf(entry.instance.service)}/${entryName(entry)}`;
  return {
    ended,
    put: async (entry) => client.putEphemeral(pathOf(entry), encodeEntry(entry)),
    remove: (entry) => client.remove(pathOf(entry)),
    has: async (entry) => client.hasEphemeral(pathOf(entry), encodeEntry(entry)),
    close: () => client.closeSession(),
  };
}

async function watch(
  client: ZooKeeperClient,
  folder: string,
  service: string,
  listener: WatchListener,
  signal: AbortSignal,
): Promise<void> {
  const list = new EntryList(service, listener);
  let isFirst = true;
  for await (const changed of client.changes(folder, signal)) {
    const names = isFirst
      ? await client.children(folder)
      : Array.from(changed, (path) => path.slice(folder.length + 1));
    isFirst = false;
    await Promise.all(
      names.map(async (name) => {
        const node = await client.read(`${folder}/${name}`, (error) => listener.onIgnored(name, error));
        if (node === undefined) list.delete(name);
        else list.put(name, node.data);
      }),
    );
    list.notifier.notify();
  }
}
