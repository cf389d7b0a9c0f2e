import { addressesOf, type ApplicationInstance } from "./application-instance.ts";
import { decodeUrl, type DubboUrl } from "./dubbo-url.ts";

/** The URL parameter with which a Dubbo 3 provider says that it also registers by application. */
export const mappedParameter = "service-name-mapping";

/** The `host:port` addresses in the last list of each application that was not empty. */
export type EnabledAddresses = Map<string, readonly string[]>;

/** A provider URL that is registered by interface. */
interface Provider {
  /** Undefined if the URL is malformed. */
  readonly url: DubboUrl | undefined;
  /** Whether the provider is known to register by application too. */
  isMapped: boolean;
}

/**
 * Finds the providers that an operator has disabled under their application in Nacos. They remain listed by interface,
 * where Java's consumers do not look while an application has instances. Providers that register only by interface are
 * never taken for disabled.
 */
export class DisabledProviders {
  /** The instances of each application of the service, by `host:port`; undefined until Nacos has listed them. */
  readonly #applications = new Map<string, ReadonlyMap<string, ApplicationInstance> | undefined>();
  readonly #enabled: EnabledAddresses;
  /** The addresses that were enabled before this connection, and have not appeared under an application since. */
  readonly #awaited: Set<string>;
  #providers = new Map<string, Provider>();

  /** @param enabled what earlier connections have found; it is updated for the next one */
  constructor(enabled: EnabledAddresses) {
    this.#enabled = enabled;
    this.#awaited = new Set([...enabled.values()].flat());
  }

  /** The addresses of providers that are back from an outage by interface, and may still register by application. */
  get pending(): readonly string[] {
    const addresses = [...this.#providers.values()].flatMap(({ url }) =>
      url === undefined ? [] : `${url.host}:${url.port}`,
    );
    return addresses.filter((address) => this.#awaited.has(address));
  }

  setInstances(application: string, instances: readonly ApplicationInstance[] | undefined): void {
    const addresses = instances?.flatMap((one) => addressesOf(one).map((address) => [address, one] as const));
    this.#applications.set(application, addresses && new Map(addresses));
    const listed = addresses?.map(([address]) => address) ?? [];
    if (listed.length > 0) this.#enabled.set(application, listed);
    for (const address of listed) this.#awaited.delete(address);
  }

  /** Takes the encoded URLs that are registered by interface, and returns those of providers that are not disabled. */
  filter(names: readonly string[]): readonly string[] {
    this.#providers = new Map(names.map((name) => [name, this.#providers.get(name) ?? providerOf(name)]));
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
    // Pipit 1.1 does not set the parameter. The owner tells its instance from that of an earlier process.
    provider.isMapped ||= instance.own.get("pipit.owner") === parameters.get("pipit.owner");
    return false;
  }
}

function providerOf(name: string): Provider {
  try {
    const url = decodeUrl(name);
    return { url, isMapped: url.parameters.get(mappedParameter) === "true" };
  } catch {
    return { url: undefined, isMapped: false };
  }
}
