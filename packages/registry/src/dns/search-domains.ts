/** The search settings of `/etc/resolv.conf`. */
export interface SearchDomains {
  /** Domains that are appended to short names, in this order. */
  readonly domains: readonly string[];
  /** A name with at least this many dots is first queried as an absolute name. */
  readonly ndots: number;
}

/** Maximum number of DNS search domains used, which is the limit that Kubernetes allows. */
const maxDomains = 32;

/** Parses the search domains and `ndots` from the text of a `resolv.conf`. The last `search` or `domain` line wins. */
export function parseSearchDomains(text: string): SearchDomains {
  let domains: string[] = [];
  let ndots = 1;
  for (const line of text.split("\n")) {
    const [keyword, ...words] = line
      .replace(/[#;].*/, "")
      .trim()
      .split(/\s+/);
    if (keyword === "search") domains = words;
    if (keyword === "domain") domains = words.slice(0, 1);
    if (keyword !== "options") continue;
    for (const word of words) ndots = Number(/^ndots:(\d+)$/.exec(word)?.[1] ?? ndots);
  }
  domains = domains.map(withoutDot).filter((domain) => domain !== "");
  return { domains: domains.slice(0, maxDomains), ndots };
}

/**
 * Expands `name` with the search domains, in the query order of resolv.conf(5). A trailing dot marks a fully qualified
 * name. There are two exceptions, both for the `ndots:5` of Kubernetes:
 *
 * - A name that already ends in a search domain, such as `orders.shop.svc.cluster.local`, is first queried as it is.
 * - A host name with several dots, such as `db.example.com`, follows only the cluster's own domains. A pod also
 *   inherits its node's domains, where a wildcard record would answer for every name.
 */
export function fullNames(name: string, { domains, ndots }: SearchDomains): string[] {
  if (name.endsWith(".")) return [name];
  const isFull = dotsIn(name) >= ndots || domains.some((domain) => name.endsWith(`.${domain}`));
  const mayBeFullHost = dotsIn(name) >= 2 && !name.startsWith("_");
  const position = isFull ? 0 : mayBeFullHost ? countClusterDomains(domains) : domains.length;
  return domains.map((domain) => `${name}.${domain}`).toSpliced(position, 0, name);
}

/**
 * The number of search domains that the kubelet has put first: `NAMESPACE.svc.ZONE`, `svc.ZONE` and `ZONE`.
 * https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/#namespaces-of-services
 */
function countClusterDomains([namespace, services, zone]: readonly string[]): number {
  return services === `svc.${zone}` && namespace?.endsWith(`.${services}`) === true ? 3 : 0;
}

/** The number of dots in a name. */
export function dotsIn(name: string): number {
  return name.split(".").length - 1;
}

/** Removes the trailing dot of a fully qualified name. */
export function withoutDot(name: string): string {
  return name.endsWith(".") ? name.slice(0, -1) : name;
}
