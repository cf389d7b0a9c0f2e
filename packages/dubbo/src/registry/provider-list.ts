import { getOrInsert } from "@pipit/core/internal";
import type { WatchListener, RemoteEntry } from "@pipit/registry-drivers/driver";
import type { Override } from "./override.ts";
import { decodeProvider, type ConsumerSettings, filterReason } from "./provider-url.ts";

/** Converts a watched service's Dubbo provider URLs to registry entries for a listener. Parses each URL once. */
export class ProviderList {
  readonly #service: string;
  readonly #listener: WatchListener;
  #reading: ConsumerSettings;
  /** Registry entries by provider URL: null if the provider is filtered out, undefined if the URL is malformed. */
  #known = new Map<string, RemoteEntry | null | undefined>();
  /** Cached registry entries of providers that have several URLs (one per protocol, say), keyed by the joined URLs. */
  #merged = new Map<string, RemoteEntry>();
  #entries: readonly RemoteEntry[] = [];
  /** The last entries that were not empty. */
  #lastListed: readonly RemoteEntry[] = [];
  #draining: readonly RemoteEntry[] = [];
  /** Whether the registry listener was already notified that no provider has the requested version and group. */
  #hasExplained = false;

  constructor(service: string, reading: ConsumerSettings, listener: WatchListener) {
    this.#service = service;
    this.#reading = reading;
    this.#listener = listener;
  }

  /** Sets the override rules, which take effect at the next {@link update}. */
  override(overrides: readonly Override[]): void {
    this.#reading = { ...this.#reading, overrides };
    this.#known.clear();
    this.#merged.clear();
  }

  /** Sets the URLs of the providers that are not serving, which take effect at the next {@link update}. */
  setDraining(names: readonly string[]): void {
    this.#draining = names.flatMap((name) => this.#read(name) ?? []);
  }

  /** Parses the encoded provider URLs and sends the resulting entries to the listener. */
  update(names: readonly string[]): void {
    const known = new Map(
      names.map((name) => [name, this.#known.has(name) ? this.#known.get(name) : this.#read(name)]),
    );
    this.#known = known;
    // Merge duplicates: a port has one URL per protocol, and may be registered by interface and by application.
    const ports = new Map<string, [string, RemoteEntry][]>();
    for (const [name, entry] of known) {
      if (entry === undefined || entry === null) continue;
      getOrInsert(ports, portKeyOf(entry), () => []).push([name, entry]);
    }
    const merged = new Map<string, RemoteEntry>();
    const entries = Array.from(ports.values(), (nodes) => {
      const [first] = nodes;
      if (nodes.length === 1 && first !== undefined) return first[1];
      const key = nodes.map(([name]) => name).join(" ");
      const entry = this.#merged.get(key) ?? merge(nodes.map(([, one]) => one));
      merged.set(key, entry);
      return entry;
    });
    this.#merged = merged;
    this.#explain(entries.length === 0 ? names.find((name) => known.get(name) === null) : undefined);
    this.#listener.onEntries(entries, new Set([...stoppedProvider(this.#entries, entries), ...this.#drainingIds()]));
    this.#entries = entries;
    if (entries.length > 0) this.#lastListed = entries;
  }

  /** The ids of the providers that are not serving. The Nacos console may have saved an earlier id for their address. */
  #drainingIds(): string[] {
    if (this.#draining.length === 0) return [];
    const addressOf = ({ instance }: RemoteEntry): string => `${instance.host}:${instance.port}`;
    const addresses = new Set(this.#draining.map(addressOf));
    const listed = this.#lastListed.filter((entry) => addresses.has(addressOf(entry)));
    return [...this.#draining, ...listed].map(({ instance }) => instance.id);
  }

  /** Notifies the listener once that providers have another version or group, to explain why calls find none. */
  #explain(unwanted: string | undefined): void {
    if (unwanted !== undefined && !this.#hasExplained) {
      const [url = ""] = decodeURIComponent(unwanted).split("?");
      this.#listener.onIgnored(url, filterReason(unwanted, this.#reading));
    }
    this.#hasExplained = unwanted !== undefined;
  }

  #read(name: string): RemoteEntry | null | undefined {
    try {
      return decodeProvider(name, this.#service, this.#reading) ?? null;
    } catch (error) {
      // The parameters may include a token.
      this.#listener.onIgnored(name.replace(/(?:%3F|\?).*/is, ""), error);
      return undefined;
    }
  }
}

const portKeys = new WeakMap<RemoteEntry, string>();

/** Identifies the process and port of an entry. Computed once, since each change lists all providers again. */
function portKeyOf(entry: RemoteEntry): string {
  const { id, generation, host, port } = entry.instance;
  return getOrInsert(portKeys, entry, () => JSON.stringify([id, generation, host, port]));
}

/**
 * The ids of the ports of a single Java provider that has left, if they outnumber the remaining instances. That would
 * otherwise look like an outage, in which missing instances stay in use.
 */
function stoppedProvider(before: readonly RemoteEntry[], now: readonly RemoteEntry[]): string[] {
  const listed = new Set(now.map(({ instance }) => instance.id));
  const gone = before.flatMap(({ instance, owner }) => (owner === "" && !listed.has(instance.id) ? instance : []));
  const protocols = gone.flatMap((instance) => instance.protocols ?? []);
  const isOne = gone.every(({ host }) => host === gone[0]?.host) && new Set(protocols).size === protocols.length;
  return isOne && now.length > 0 && gone.length > now.length ? gone.map(({ id }) => id) : [];
}

/** Merges the protocols of one port's entries. The newest supplies the rest, since a crashed process leaves its own. */
function merge(entries: readonly RemoteEntry[]): RemoteEntry {
  const timeOf = ({ instance }: RemoteEntry): number => Number(instance.metadata["timestamp"] ?? 0);
  const first = entries.reduce((newest, entry) => (timeOf(entry) > timeOf(newest) ? entry : newest));
  const protocols = [...new Set(entries.flatMap(({ instance }) => instance.protocols ?? []))];
  return { ...first, instance: Object.freeze({ ...first.instance, protocols }) };
}
