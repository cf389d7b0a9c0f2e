import { addressesOf, type ApplicationInstance } from "./application-instance.ts";
import { decodeUrl, type DubboUrl } from "./dubbo-url.ts";

/** The URL parameter with which a Dubbo 3 provider says that it also registers by application. */
export const mappedParameter = "service-name-mapping";

/** A provider URL that is registered by interface. */
interface Provider {
  /** Undefined if the URL is malformed. */
  readonly url: DubboUrl | undefined;
  /** Whether the provider is known to register by application too. */
  isMapped: boolean;
  /** Whether it was listed before its application had any instance, and has not appeared there since. */
  isPending: boolean;
}

/**
 * Finds the providers that an operator has disabled under their application in Nacos. They remain listed by interface,
 * where Java's consumers do not look while an application has instances. Providers that register only by interface are
 * never taken for disabled.
 */
export class DisabledProviders {
  /** The instances of each application of the service, by `host:port`; undefined until Nacos has listed them. */
  readonly #applications = new Map<string, ReadonlyMap<string, ApplicationInstance> | undefined>();
  /** The applications that have had an instance on this connection. */
  readonly #seenApplications = new Set<string>();
  #providers = new Map<string, Provider>();

  /** Whether the instances of every application are known. */
  get isLoaded(): boolean {
    return ![...this.#applications.values()].includes(undefined);
  }

  /**
   * The addresses of the providers that may still be registering by application, as after a restart of Nacos. Their
   * absence there does not prove that they are disabled.
   */
  get pending(): readonly string[] {
    return [...this.#providers.values()].flatMap(({ url, isPending }) =>
      url !== undefined && isPending ? `${url.host}:${url.port}` : [],
    );
  }

  setInstances(application: string, instances: readonly ApplicationInstance[] | undefined): void {
    const addresses = instances?.flatMap((one) => addressesOf(one).map((address) => [address, one] as const));
    this.#applications.set(application, addresses && new Map(addresses));
    if (instances !== undefined && instances.length > 0) this.#seenApplications.add(application);
  }

  /** Takes the encoded URLs that are registered by interface, and returns those of providers that are not disabled. */
  filter(names: readonly string[]): readonly string[] {
    this.#providers = new Map(names.map((name) => [name, this.#providers.get(name) ?? this.#providerOf(name)]));
    const hasInstances = [...this.#applications.values()].some((instances) => (instances?.size ?? 0) > 0);
    if (!hasInstances) return names;
    return [...this.#providers].filter(([, provider]) => !this.#isDisabled(provider)).map(([name]) => name);
  }

  #isDisabled(provider: Provider): boolean {
    if (provider.url === undefined) return false;
    const { host, port, parameters } = provider.url;
    const instances = this.#applications.get(parameters.get("application") ?? "");
    if (instances === undefined) return false;
    const instance = instances.get(`${host}:${port}`);
    if (instance === undefined) return provider.isMapped;
    provider.isPending = false;
    // Pipit 1.1 does not set the parameter. The owner tells its instance from that of an earlier process.
    provider.isMapped ||= instance.own.get("pipit.owner") === parameters.get("pipit.owner");
    return false;
  }

  #providerOf(name: string): Provider {
    try {
      const url = decodeUrl(name);
      const isMapped = url.parameters.get(mappedParameter) === "true";
      const isPending = isMapped && !this.#seenApplications.has(url.parameters.get("application") ?? "");
      return { url, isMapped, isPending };
    } catch {
      return { url: undefined, isMapped: false, isPending: false };
    }
  }
}
