import { addressesOf, type ApplicationInstance } from "./application-instance.ts";
import { decodeUrl, type DubboUrl } from "./dubbo-url.ts";

/** The URL parameter with which a Dubbo 3 provider says that it also registers by application. */
export const mappedParameter = "service-name-mapping";

/** The `host:port` addresses in the last list of each application that was not empty. */
export type EnabledAddresses = Map<string, readonly string[]>;

/**
 * Finds the providers that an operator has disabled under their application in Nacos. They remain listed by interface,
 * where Java's consumers do not look while an application has instances. Providers that register only by interface are
 * never taken for disabled.
 */
export class DisabledProviders {
  /** The `host:port` addresses of each application of the service; undefined until Nacos has listed them. */
  readonly #applications = new Map<string, ReadonlySet<string> | undefined>();
  readonly #enabled: EnabledAddresses;
  /** The addresses that were enabled before this connection, and have not appeared under an application since. */
  readonly #awaited: Set<string>;
  /** The URLs that are registered by interface, by their encoded form; undefined for a malformed one. */
  #providers = new Map<string, DubboUrl | undefined>();

  /** @param enabled what earlier connections have found; it is updated for the next one */
  constructor(enabled: EnabledAddresses) {
    this.#enabled = enabled;
    this.#awaited = new Set([...enabled.values()].flat());
  }

  /** The addresses of providers that are back from an outage by interface, and may still register by application. */
  get pending(): readonly string[] {
    const addresses = [...this.#providers.values()].flatMap((url) =>
      url === undefined ? [] : `${url.host}:${url.port}`,
    );
    return addresses.filter((address) => this.#awaited.has(address));
  }

  setInstances(application: string, instances: readonly ApplicationInstance[] | undefined): void {
    const listed = instances?.flatMap((instance) => addressesOf(instance)) ?? [];
    this.#applications.set(application, instances && new Set(listed));
    if (listed.length > 0) this.#enabled.set(application, listed);
    for (const address of listed) this.#awaited.delete(address);
  }

  /** Takes the encoded URLs that are registered by interface, and returns those of providers that are not disabled. */
  filter(names: readonly string[]): readonly string[] {
    this.#providers = new Map(names.map((name) => [name, this.#providers.get(name) ?? urlOf(name)]));
    const hasInstances = [...this.#applications.values()].some((instances) => (instances?.size ?? 0) > 0);
    if (!hasInstances) return names;
    return [...this.#providers].filter(([, url]) => !this.#isDisabled(url)).map(([name]) => name);
  }

  #isDisabled(url: DubboUrl | undefined): boolean {
    if (url?.parameters.get(mappedParameter) !== "true") return false;
    const { host, port, parameters } = url;
    const instances = this.#applications.get(parameters.get("application") ?? "");
    return instances !== undefined && !instances.has(`${host}:${port}`);
  }
}

function urlOf(name: string): DubboUrl | undefined {
  try {
    return decodeUrl(name);
  } catch {
    return undefined;
  }
}
