import { hasCode, type ZooKeeperClient, zooKeeperCodes } from "@pipit/registry-drivers/internal";
import { decodeUrl, matchesSelector } from "../dubbo-url.ts";
import { isActiveRule, unappliedPart, unappliedRuleError } from "../override.ts";
import type { ServiceSettings } from "../provider-options.ts";
import type { StoreWatch } from "../provider-store.ts";

/**
 * Matches the key of a rule in Dubbo's configuration center: the service (`interface:version:group`) or application
 * that it is for, and its kind.
 */
const ruleKey = /^(.+)\.((?:\w+-)+router|configurators|MESHAPPRULE)$/;

/** Reports the routing rules and overrides of one service that Java consumers apply and Pipit does not, each once. */
export class UnappliedRules {
  readonly #client: ZooKeeperClient;
  readonly #service: string;
  readonly #consumer: ServiceSettings;
  readonly #listener: StoreWatch;
  /** The consumer's application, and those of all providers seen so far. */
  readonly #applications: Set<string>;
  /** The rules that each folder had at its last check. */
  readonly #known = new Map<string, ReadonlySet<string>>();

  constructor(client: ZooKeeperClient, service: string, consumer: ServiceSettings, listener: StoreWatch) {
    this.#client = client;
    this.#service = service;
    this.#consumer = consumer;
    this.#listener = listener;
    this.#applications = new Set([consumer.application]);
  }

  /** Includes the rules of a provider's application in later checks. Returns whether it is new. */
  addApplication(name: string): boolean {
    return !this.#applications.has(name) && this.#applications.add(name).has(name);
  }

  /** Checks a service's folder `routers` or `configurators`, where each rule is a URL. */
  checkCategory(folder: string): Promise<void> {
    return this.#check(folder, async (found) => {
      const isRouters = folder.endsWith("/routers");
      for (const name of await this.#client.children(folder)) {
        try {
          const url = decodeUrl(name);
          if (url.parameters.get("enabled") === "false" || !matchesSelector(url, this.#consumer)) continue;
          const what = isRouters ? `${url.scheme}:// routing rule` : unappliedPart(url);
          if (what !== undefined) found(`${folder}/${name}`, what);
        } catch {
          // `readOverrides` reports malformed overrides.
          if (isRouters) found(`${folder}/${name}`, "malformed routing rule");
        }
      }
    });
  }

  /** Checks a group of the configuration center, where each rule is a YAML document. */
  checkConfiguration(folder: string): Promise<void> {
    return this.#check(folder, async (found) => {
      for (const key of await this.#client.children(folder)) {
        const [, subject, kind] = ruleKey.exec(key) ?? [];
        if (subject === undefined || !this.#concerns(subject)) continue;
        const path = `${folder}/${key}`;
        const node = await this.#client.read(path).catch((error: unknown) => {
          if (!hasCode(error, zooKeeperCodes.noAuth)) throw error;
          return { data: "unreadable", version: 0 };
        });
        if (node === undefined || !isActiveRule(node.data)) continue;
        found(path, `${kind} rule of the configuration center`, node.version);
      }
    });
  }

  #concerns(subject: string): boolean {
    const [name = "", version = "", group = ""] = subject.split(":");
    const parameters = new Map(Object.entries({ version, group }));
    return (
      this.#applications.has(subject) || (name === this.#service && matchesSelector({ parameters }, this.#consumer))
    );
  }

  /** Reports the rules that `scan` finds and that are new or changed. A folder that cannot be read is reported too. */
  async #check(
    folder: string,
    scan: (found: (path: string, what: string, version?: number) => void) => Promise<void>,
  ): Promise<void> {
    const rules = new Map<string, readonly [path: string, error: unknown]>();
    try {
      await scan((path, what, version = 0) => {
        rules.set(`${version} ${path}`, [path, unappliedRuleError(what)]);
      });
    } catch (error) {
      if (!hasCode(error, zooKeeperCodes.noAuth)) throw error;
      rules.set(folder, [
        folder,
        new Error("Cannot check for Dubbo routing rules: permission denied", { cause: error }),
      ]);
    }
    const before = this.#known.get(folder);
    this.#known.set(folder, new Set(rules.keys()));
    for (const [key, [path, error]] of rules) if (before?.has(key) !== true) this.#listener.onIgnored(path, error);
  }
}
