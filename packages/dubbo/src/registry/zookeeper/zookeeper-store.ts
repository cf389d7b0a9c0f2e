import { hasCode, type ZooKeeperClient, zooKeeperCodes } from "@pipit/registry-drivers/internal";
import type { ApplicationInstance } from "../application-instance.ts";
import { type Override, readOverrides } from "../override.ts";
import type { ServiceSettings } from "../provider-options.ts";
import type { ProviderStore, RuleWatch, StoreWatch } from "../provider-store.ts";
import { drainingCategory } from "../provider-url.ts";
import { decodeInstance } from "./instance-node.ts";
import { UnappliedRules } from "./unapplied-rules.ts";

/** The group of the configuration center in which Java looks for rules, whatever the registry's root. */
const configuration = "/dubbo/config/dubbo";

/** Where Dubbo's records are stored in ZooKeeper, and the local settings. */
export interface ZooKeeperLayout extends ServiceSettings {
  readonly client: ZooKeeperClient;
  /** The parent znode of interface-level registrations, mappings and metadata. */
  readonly root: string;
  /** The parent znode of application-level registrations. */
  readonly applicationRoot: string;
}

/** Reads Dubbo's records from ZooKeeper. */
export function zooKeeperStore(layout: ZooKeeperLayout): ProviderStore {
  const { client, root, applicationRoot } = layout;
  const watchCategory =
    (category: string): ProviderStore["watchInterface"] =>
    async (service, onUrls, { signal }) => {
      const folder = `${root}/${encodeURIComponent(service)}/${category}`;
      for await (const _ of client.changes(folder, signal)) onUrls(await client.children(folder));
    };
  return {
    hidesDisabled: false,
    watchInterface: watchCategory("providers"),
    watchDraining: (...args) => watchCategory(drainingCategory)(...args).catch(ignoreDenied),
    async watchMapping(service, onMapping, { signal }) {
      const path = `${root}/mapping/${service}`;
      for await (const changed of client.changes(`${root}/mapping`, signal)) {
        if (changed.size === 0 || changed.has(path)) onMapping((await client.read(path))?.data ?? "");
      }
    },
    async watchApplication(application, onInstances, { signal, onIgnored }) {
      const folder = `${applicationRoot}/${application}`;
      const instances = new Map<string, ApplicationInstance>();
      const read = async (name: string): Promise<void> => {
        const node = await client.read(`${folder}/${name}`, (error) => onIgnored(name, error));
        instances.delete(name);
        try {
          if (node !== undefined) instances.set(name, decodeInstance(node.data, application));
        } catch (error) {
          onIgnored(name, error);
        }
      };
      for await (const changed of client.changes(folder, signal)) {
        const names =
          changed.size === 0
            ? await client.children(folder)
            : Array.from(changed, (path) => path.slice(folder.length + 1));
        await Promise.all(names.map(read));
        onInstances([...instances.values()]);
      }
    },
    watchRules: (service, onOverrides, watch) => watchRules(layout, service, onOverrides, watch),
    readMetadata: async (application, revision) =>
      (await client.read(`${root}/metadata/${application}/${revision}`))?.data,
  };
}

/** Rethrows any error but a denial by ACLs, which may allow only Dubbo's own categories. */
function ignoreDenied(error: unknown): void {
  if (!hasCode(error, zooKeeperCodes.noAuth)) throw error;
}

function watchRules(
  layout: ZooKeeperLayout,
  service: string,
  onOverrides: (overrides: readonly Override[]) => void,
  watch: StoreWatch,
): RuleWatch {
  const { client, root } = layout;
  const folder = `${root}/${encodeURIComponent(service)}`;
  const rules = new UnappliedRules(client, service, layout, watch);
  const onEachChange = async (path: string, check: (path: string) => Promise<void>): Promise<void> => {
    for await (const _ of client.changes(path, watch.signal)) await check(path);
  };
  watch.run(
    onEachChange(`${folder}/configurators`, async (path) => {
      onOverrides(readOverrides(await client.children(path), layout, watch.onIgnored));
      await rules.checkCategory(path);
    }),
  );
  watch.run(onEachChange(`${folder}/routers`, (path) => rules.checkCategory(path)));
  watch.run(onEachChange(configuration, (path) => rules.checkConfiguration(path)));
  return {
    addApplications(names) {
      const added = names.filter((name) => rules.addApplication(name));
      if (added.length > 0) watch.run(rules.checkConfiguration(configuration));
    },
  };
}
