import type { FollowListener, RemoteEntry } from "@pipit/registry/internal";
import type { Override } from "./override.ts";
import { decodeProvider, type Reading, whyUnwanted } from "./provider-url.ts";

/** The providers of a service that is followed. Each URL is read once. */
export class ProviderList {
  readonly #service: string;
  readonly #listener: FollowListener;
  #reading: Reading;
  /** Null for one that is not wanted, undefined for one that cannot be read. */
  #known = new Map<string, RemoteEntry | null | undefined>();
  /** Providers with several URLs, by these. */
  #merged = new Map<string, RemoteEntry>();
  /** Whether it was told why there are URLs, but no providers. */
  #hasExplained = false;

  constructor(service: string, reading: Reading, listener: FollowListener) {
    this.#service = service;
    this.#reading = reading;
    this.#listener = listener;
  }

  /** Operators have changed providers. They are told at the next {@link update}. */
  override(overrides: readonly Override[]): void {
    this.#reading = { ...this.#reading, overrides };
    this.#known.clear();
    this.#merged.clear();
  }

  /** Tells the listener which providers these URLs are, encoded as the names of nodes. */
  update(names: readonly string[]): void {
    const known = new Map(
      names.map((name) => [name, this.#known.has(name) ? this.#known.get(name) : this.#read(name)]),
    );
    this.#known = known;
    // A port that speaks several protocols has a URL for each, and many providers register both by interface and by application.
    const ports = new Map<string, [string, RemoteEntry][]>();
    for (const [name, entry] of known) {
      if (entry === undefined || entry === null) continue;
      const { id, generation, host, port } = entry.instance;
      const key = JSON.stringify([id, generation, host, port]);
      ports.set(key, [...(ports.get(key) ?? []), [name, entry]]);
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
    this.#listener.onEntries(entries);
  }

  /** Callers would only get "No endpoints for …" if a wrong version or group leaves no provider. */
  #explain(unwanted: string | undefined): void {
    if (unwanted !== undefined && !this.#hasExplained) {
      const [url = ""] = decodeURIComponent(unwanted).split("?");
      this.#listener.onIgnored(url, whyUnwanted(unwanted, this.#reading));
    }
    this.#hasExplained = unwanted !== undefined;
  }

  #read(name: string): RemoteEntry | null | undefined {
    try {
      return decodeProvider(name, this.#service, this.#reading) ?? null;
    } catch (error) {
      this.#listener.onIgnored(name, error);
      return undefined;
    }
  }
}

/** The first URL tells the weight. */
function merge(entries: readonly RemoteEntry[]): RemoteEntry {
  const [first] = entries as readonly [RemoteEntry];
  const protocols = [...new Set(entries.flatMap(({ instance }) => instance.protocols ?? []))];
  return { ...first, instance: Object.freeze({ ...first.instance, protocols }) };
}
