/** The search settings of `/etc/resolv.conf`. */
export interface SearchDomains {
  /** Domains that are appended to short names, in this order. */
  readonly domains: readonly string[];
  /** A name with at least this many dots is first queried as an absolute name. */
  readonly ndots: number;
}

/** Maximum number of DNS search domains used, which is the limit that Kubernetes allows. */
const maxDomains = 32;

/**
 * Upper bound on the `ndots` setting of `resolv.conf`, since a name with two or more dots is usually fully qualified.
 * Kubernetes sets `ndots:5`, which tries `db.example.com` in every search domain first: four wasted queries, and a
 * wrong answer from any wildcard domain.
 */
const maxNdots = 2;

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

/** Expands `name` with the search domains, in query order. A trailing dot marks a fully qualified name. */
export function fullNames(name: string, { domains, ndots }: SearchDomains): string[] {
  if (name.endsWith(".")) return [name];
  const searched = domains.map((domain) => `${name}.${domain}`);
  return name.split(".").length > Math.min(ndots, maxNdots) ? [name, ...searched] : [...searched, name];
}

/** Whether the system's own resolver, which has no bound on `ndots`, would try the search domains before `name` itself. */
export function isShortName(name: string, { ndots }: SearchDomains): boolean {
  return name.split(".").length <= ndots;
}

/** Removes the trailing dot of a fully qualified name. */
export function withoutDot(name: string): string {
  return name.endsWith(".") ? name.slice(0, -1) : name;
}
