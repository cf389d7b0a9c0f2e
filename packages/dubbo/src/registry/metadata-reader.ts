import { dubbo, type DubboOptions } from "../transport/dubbo.ts";
import { type ApplicationInstance, type ApplicationService, readMetadata } from "./application-instance.ts";
import { fetchMetadata } from "./fetch-metadata.ts";
import type { ProviderStore } from "./provider-store.ts";

/** Maximum number of Dubbo metadata revisions (versions of an application's service list) that are cached. */
const maxRevisions = 1_000;

/** Maximum instances asked for their metadata per attempt. A crashed instance stays registered for a minute. */
const maxQueried = 3;

/** Loads the list of services that a Dubbo application exports, and caches it by its immutable metadata revision. */
export class MetadataReader {
  readonly #store: Pick<ProviderStore, "readMetadata">;
  readonly #tls: DubboOptions["tls"];
  readonly #known = new Map<string, Promise<readonly ApplicationService[]>>();
  /** Count of failed metadata requests. Used as an offset into the instances, so that a retry asks different ones. */
  #failures = 0;

  /** @throws TypeError for invalid TLS options */
  constructor(store: Pick<ProviderStore, "readMetadata">, tls?: DubboOptions["tls"]) {
    // Validates the options now, and not at the first request.
    if (tls !== undefined) dubbo({ tls });
    this.#store = store;
    this.#tls = tls;
  }

  /** Loads the services that the instances export. @throws Error if neither the store nor an instance has them */
  read(instances: readonly [ApplicationInstance, ...ApplicationInstance[]]): Promise<readonly ApplicationService[]> {
    const [{ application, revision }] = instances;
    const key = `${application}/${revision}`;
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    const found = this.#find(instances);
    this.#known.set(key, found);
    found.catch(() => this.#known.delete(key));
    const [oldest] = this.#known.keys();
    if (this.#known.size > maxRevisions && oldest !== undefined) this.#known.delete(oldest);
    return found;
  }

  async #find(
    instances: readonly [ApplicationInstance, ...ApplicationInstance[]],
  ): Promise<readonly ApplicationService[]> {
    const [{ application, revision }] = instances;
    const stored = await this.#store.readMetadata(application, revision);
    if (stored !== undefined && stored !== "") return readMetadata(JSON.parse(stored));
    const from = this.#failures % instances.length;
    let failure: unknown;
    for (const instance of [...instances.slice(from), ...instances.slice(0, from)].slice(0, maxQueried)) {
      try {
        return readMetadata(await fetchMetadata(instance, this.#tls));
      } catch (error) {
        failure = error;
        this.#failures++;
      }
    }
    throw failure;
  }
}
