import {
  type EntrySession,
  hasCode,
  type RemoteEntry,
  type ZooKeeperClient,
  zooKeeperCodes,
} from "@pipit/registry/internal";
import { describeInstance } from "./application-instance.ts";
import { type DubboUrl, encodeUrl, type ServiceSelector } from "./dubbo-url.ts";
import { providerParameters, servedSchemes } from "./provider-url.ts";

/** How providers register, which Java calls `dubbo.application.register-mode`. */
export type RegisterMode = "all" | "interface" | "instance";

/** Options of {@link openProviderSession}. */
export interface ProviderSessionOptions extends ServiceSelector {
  readonly client: ZooKeeperClient;
  readonly root: string;
  readonly applicationRoot: string;
  readonly application: string;
  readonly registerMode: RegisterMode;
}

/** Maximum compare-and-set retries when adding an application to a service's mapping. */
const maxMappingTries = 10;

/** Opens a session that registers providers as ephemeral znodes: by interface, by application, or both. */
export async function openProviderSession(options: ProviderSessionOptions): Promise<EntrySession> {
  const { client, root, application, registerMode } = options;
  const { ended } = await client.session();
  /** The ZooKeeper nodes that this session has written for each registered instance, as a map from path to content. */
  const written = new Map<string, ReadonlyMap<string, string>>();
  const keyOf = ({ instance: { service, id, generation } }: RemoteEntry): string =>
    JSON.stringify([service, id, generation]);
  const mappingOf = ({ instance }: RemoteEntry): string => `${root}/mapping/${instance.service}`;

  /** Deletes the ZooKeeper nodes at `paths`, except those that a registered instance still uses. */
  const removeUnused = async (paths: Iterable<string>): Promise<void> => {
    for (const path of paths) {
      if (!Array.from(written.values()).some((nodes) => nodes.has(path))) await client.remove(path);
    }
  };
  return {
    ended,
    async put(entry) {
      const urls = entry.draining ? [] : urlsOf(entry, options);
      if (urls.length === 0 && !entry.draining) {
        throw new TypeError(`${entry.instance.service} has no Dubbo listener: listen with transport: dubbo()`);
      }
      const nodes = new Map<string, string>();
      if (registerMode !== "instance") {
        const folder = `${root}/${encodeURIComponent(entry.instance.service)}/providers`;
        for (const url of urls) nodes.set(`${folder}/${encodeUrl(url)}`, "");
      }
      const [first, ...others] = urls;
      const byApplication = registerMode !== "interface" && first !== undefined;
      if (byApplication) nodes.set(...(await prepareInstance([first, ...others], entry.instance.generation, options)));
      const before = written.get(keyOf(entry)) ?? new Map<string, string>();
      // Record the paths first, so that they are cleaned up even if a write fails.
      written.set(keyOf(entry), new Map([...before, ...nodes]));
      for (const [path, data] of nodes) await client.putEphemeral(path, data);
      if (byApplication) await addToMapping(client, mappingOf(entry), application);
      written.set(keyOf(entry), nodes);
      await removeUnused(before.keys());
    },
    async remove(entry) {
      const nodes = written.get(keyOf(entry)) ?? new Map<string, string>();
      written.delete(keyOf(entry));
      await removeUnused(nodes.keys());
    },
    async has(entry) {
      const nodes = [...(written.get(keyOf(entry)) ?? [])];
      return (await Promise.all(nodes.map(([path, data]) => client.hasEphemeral(path, data)))).every(Boolean);
    },
    close: () => client.closeSession(),
  };
}

/** Returns one provider URL per Dubbo protocol that the instance serves. */
function urlsOf(entry: RemoteEntry, options: ProviderSessionOptions): DubboUrl[] {
  const { service, host, port } = entry.instance;
  const parameters = providerParameters(entry, options.application, options);
  return servedSchemes(entry).map((scheme) => ({ scheme, host, port, service, parameters }));
}

/**
 * Stores a Dubbo 3 instance's service metadata in ZooKeeper, and returns the path and content of the node that will
 * register the instance. Each service is its own instance, so that adding or removing one does not affect the others.
 */
async function prepareInstance(
  urls: readonly [DubboUrl, ...DubboUrl[]],
  sinceMs: number,
  { client, root, applicationRoot, application }: ProviderSessionOptions,
): Promise<[path: string, data: string]> {
  const { id, data, revision, metadata } = describeInstance(application, urls, sinceMs);
  const path = `${root}/metadata/${application}/${revision}`;
  if ((await client.read(path)) === undefined) await client.createFolder(path, metadata);
  return [`${applicationRoot}/${application}/${id}`, data];
}

/** Adds an application to a service's mapping znode. As in Java, mappings are never removed. */
async function addToMapping(client: ZooKeeperClient, path: string, application: string): Promise<void> {
  for (let tries = 0; ; tries++) {
    const known = await client.read(path);
    const applications = known === undefined || known.data === "" ? [] : known.data.split(",");
    if (applications.some((one) => one.trim() === application)) return;
    const data = [...applications, application].join();
    try {
      if (known === undefined) await client.createWithParents(path, data, { isEphemeral: false });
      else await client.write(path, data, known.version);
      return;
    } catch (error) {
      const isRace = hasCode(error, zooKeeperCodes.nodeExists) || hasCode(error, zooKeeperCodes.badVersion);
      if (!isRace || tries === maxMappingTries) throw error;
    }
  }
}
