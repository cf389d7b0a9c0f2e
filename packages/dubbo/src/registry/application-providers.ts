import { systemClock } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";
import { addressesOf, type ApplicationInstance, type ApplicationService, urlsOf } from "./application-instance.ts";
import { type DubboUrl, encodeUrl } from "./dubbo-url.ts";
import type { MetadataReader } from "./metadata-reader.ts";
import type { ProviderStore, StoreWatch } from "./provider-store.ts";

/** Delay before a failed metadata request is retried, in milliseconds. */
const retryMs = 5_000;

/** What is known of a service's providers under one application. */
export interface ApplicationState {
  /** The encoded provider URLs of the service. */
  readonly urls: readonly string[];
  /** The application's instances; undefined until the registry has listed them. */
  readonly instances: readonly ApplicationInstance[] | undefined;
  /** The addresses of instances that may be providers too, because their metadata is loading or cannot be read. */
  readonly pending: readonly string[];
  readonly isLoading: boolean;
}

/** Options of {@link ApplicationProviders}. */
export interface ApplicationProvidersOptions {
  readonly store: ProviderStore;
  readonly metadata: MetadataReader;
  readonly application: string;
  readonly service: string;
  readonly onState: (state: ApplicationState) => void;
  readonly watch: StoreWatch;
}

/** The provider URLs of an instance. */
interface InstanceUrls {
  readonly parsed: readonly DubboUrl[];
  readonly encoded: readonly string[];
}

/** Watches the instances of one application that export a service. */
export class ApplicationProviders {
  readonly #options: ApplicationProvidersOptions;
  #instances: readonly ApplicationInstance[] = [];
  /** Exported services by metadata revision; undefined until loaded. */
  readonly #services = new Map<string, readonly ApplicationService[] | undefined>();
  /** The provider URLs in each instance's last readable metadata, by `host:port`. */
  #lastUrls = new Map<string, readonly DubboUrl[]>();
  /** Stores reuse the object of an unchanged instance, whose revision determines its services. */
  readonly #urls = new WeakMap<ApplicationInstance, InstanceUrls>();
  readonly #loading = new Set<string>();
  readonly #retries = new Set<() => void>();
  #hasEnded = false;

  constructor(options: ApplicationProvidersOptions) {
    this.#options = options;
  }

  /**
   * Watches the application's instances, and reports their provider URLs, until the watch's signal aborts.
   *
   * @throws Error if the connection breaks
   */
  async run(): Promise<void> {
    const { store, application, watch } = this.#options;
    const onInstances = (instances: readonly ApplicationInstance[]): void => {
      this.#instances = instances;
      this.#notify();
    };
    try {
      await store.watchApplication(application, onInstances, watch);
    } finally {
      this.#hasEnded = true;
      for (const cancel of this.#retries) cancel();
    }
  }

  #notify(): void {
    const instances = this.#instances;
    const revisions = new Set(instances.map(({ revision }) => revision));
    for (const revision of this.#services.keys()) if (!revisions.has(revision)) this.#services.delete(revision);
    for (const revision of revisions) if (!this.#services.has(revision)) void this.#load(revision);
    this.#options.onState({ ...this.#findProviders(), instances, isLoading: this.#loading.size > 0 });
  }

  #findProviders(): Pick<ApplicationState, "urls" | "pending"> {
    const before = this.#lastUrls;
    this.#lastUrls = new Map();
    const urls: (readonly string[])[] = [];
    const pending: string[][] = [];
    for (const instance of this.#instances) {
      const address = `${instance.host}:${instance.port}`;
      const services = this.#services.get(instance.revision);
      const current = services && this.#urlsOf(instance, services);
      const last = current?.parsed ?? before.get(address) ?? [];
      this.#lastUrls.set(address, last);
      // The metadata may name ports that the instance does not.
      if (current === undefined)
        pending.push([...addressesOf(instance), ...last.map(({ host, port }) => `${host}:${port}`)]);
      else urls.push(current.encoded);
    }
    return { urls: urls.flat(), pending: pending.flat() };
  }

  #urlsOf(instance: ApplicationInstance, services: readonly ApplicationService[]): InstanceUrls {
    return getOrInsert(this.#urls, instance, () => {
      const parsed = urlsOf(instance, services, this.#options.service);
      return { parsed, encoded: parsed.map(encodeUrl) };
    });
  }

  async #load(revision: string): Promise<void> {
    const { metadata, watch, application } = this.#options;
    const [first, ...others] = this.#instances.filter((one) => one.revision === revision);
    if (first === undefined) return;
    this.#services.set(revision, undefined);
    this.#loading.add(revision);
    try {
      const services = await metadata.read([first, ...others]);
      if (this.#services.has(revision)) this.#services.set(revision, services);
    } catch (error) {
      if (this.#hasEnded) return;
      watch.onIgnored(`${application} ${revision}`, error);
      const cancel = systemClock.after(
        retryMs,
        () => {
          this.#retries.delete(cancel);
          this.#services.delete(revision);
          this.#notify();
        },
        { background: true },
      );
      this.#retries.add(cancel);
    }
    this.#loading.delete(revision);
    if (!this.#hasEnded) this.#notify();
  }
}
