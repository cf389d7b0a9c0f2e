import { builtin } from "../system/builtin.ts";
import type { DnsResolver } from "./dns-lookup.ts";
import { fullNames, parseSearchDomains, type SearchDomains } from "./search-domains.ts";

/** DNS timeout per attempt and server, doubled for the second attempt. A local name server answers in milliseconds. */
const timeoutMs = 1_000;
const tries = 2;

/**
 * The default resolver of `dnsRegistry`: c-ares with the servers in `/etc/resolv.conf`. c-ares ignores search domains,
 * so they are parsed here. Both settings are read once, on first use.
 */
export function systemResolver(): DnsResolver {
  const { Resolver } = builtin("node:dns").promises;
  const resolver = new Resolver({ timeout: timeoutMs, tries });
  let search: SearchDomains | undefined;
  const searchDomains = (): SearchDomains => (search ??= parseSearchDomains(readResolvConf()));
  return {
    resolve4: (name, options) => resolver.resolve4(name, options),
    resolve6: (name, options) => resolver.resolve6(name, options),
    resolveSrv: (name) => resolver.resolveSrv(name),
    fullNames: (name) => fullNames(name, searchDomains()),
  };
}

/**
 * Returns the text of `/etc/resolv.conf`, or "" if it cannot be read, as on Windows and in some containers.
 * @throws Error while no file can be opened, so that the lookup fails and the next one reads again
 */
function readResolvConf(): string {
  try {
    return builtin("node:fs").readFileSync("/etc/resolv.conf", "utf8");
  } catch (error) {
    const { code } = error as { readonly code?: unknown };
    if (code === "EMFILE" || code === "ENFILE") throw error;
    return "";
  }
}
