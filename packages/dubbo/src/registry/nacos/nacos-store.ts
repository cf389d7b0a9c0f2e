import { addressOf, type NacosInstance, RecordList } from "@pipit/registry-drivers/internal";
import { RegistryRefusal } from "@pipit/registry-drivers/driver";
import { wildcard } from "../../calls/provider-target.ts";
import { readInstance } from "../application-instance.ts";
import { encodeUrl } from "../dubbo-url.ts";
import { isActiveRule, unappliedRuleError } from "../override.ts";
import type { ProviderStore, RuleWatch, StoreWatch } from "../provider-store.ts";
import {
  drainingName,
  ignoreRefusal,
  mappingKey,
  metadataKey,
  type NacosLayout,
  nacosName,
  providersName,
  ruleKey,
  serviceKey,
} from "./layout.ts";

/** The kinds of rules that Java looks up by service, and by application. Nacos cannot list documents over gRPC. */
const serviceRules = ["condition-router", "configurators"];
const applicationRules = [...serviceRules, "tag-router", "script-router"];

/** Reads Dubbo's records from Nacos. */
export function nacosStore(layout: NacosLayout): ProviderStore {
  const { naming, configuration } = layout;
  const hasWildcard = layout.version === wildcard || layout.group === wildcard;
  return {
    hidesDisabled: true,
    async watchInterface(service, onUrls, watch) {
      // The Nacos service is named after the version and group, so a wildcard finds providers only by application.
      if (hasWildcard) return onUrls([]);
      const list = new RecordList(watch, addressOf, (one: NacosInstance) => urlOf(one, service));
      await naming.watch(providersName(service, layout), (all) => onUrls(list.parse(all)), watch.signal);
    },
    watchDraining: (service, onUrls, { signal }) =>
      naming
        .watch(drainingName(service), (all) => onUrls(all.map((one) => urlOf(one, service))), signal)
        .catch(ignoreRefusal),
    watchMapping: (service, onMapping, { signal }) => configuration.watch(mappingKey(service), onMapping, signal),
    watchApplication(application, onInstances, watch) {
      const list = new RecordList(watch, addressOf, ({ ip, port, metadata }: NacosInstance) =>
        readInstance(application, { host: ip, port, metadata }),
      );
      return naming.watch(nacosName(application), (all) => onInstances(list.parse(all)), watch.signal);
    },
    watchRules(service, onOverrides, watch) {
      // Overrides in URL form exist only in ZooKeeper.
      onOverrides([]);
      if (!hasWildcard) reportRules(layout, serviceKey(service, layout), serviceRules, watch);
      return applicationRuleWatch(layout, watch);
    },
    readMetadata: async (application, revision) =>
      (await configuration.read(metadataKey(application, revision))).content,
  };
}

function urlOf({ ip, port, metadata }: NacosInstance, service: string): string {
  const parameters = new Map(Object.entries(metadata ?? {}));
  const [scheme = "dubbo", path = service] = [parameters.get("protocol"), parameters.get("path")];
  return encodeUrl({ scheme, host: ip, port, service: path, parameters });
}

function applicationRuleWatch(layout: NacosLayout, watch: StoreWatch): RuleWatch {
  const known = new Set<string>();
  const addApplications = (names: readonly string[]): void => {
    for (const name of names) {
      if (!known.has(name)) reportRules(layout, name, applicationRules, watch);
      known.add(name);
    }
  };
  addApplications([layout.application]);
  return { addApplications };
}

/** Reports the rules for a service or application when they appear or change. Discovery continues without access to them. */
function reportRules(layout: NacosLayout, subject: string, kinds: readonly string[], watch: StoreWatch): void {
  for (const kind of kinds) {
    const name = `${subject}.${kind}`;
    const onRule = (rule: string): void => {
      if (isActiveRule(rule)) watch.onIgnored(name, unappliedRuleError(`${kind} rule of the configuration center`));
    };
    const watching = layout.configuration.watch(ruleKey(name), onRule, watch.signal).catch((error: unknown) => {
      if (!(error instanceof RegistryRefusal)) throw error;
      watch.onIgnored(name, new Error("Cannot check for Dubbo routing rules", { cause: error }));
    });
    watch.run(watching);
  }
}
