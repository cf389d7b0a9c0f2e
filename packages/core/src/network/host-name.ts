import { builtin } from "./node-modules.ts";

/**
 * Normalises a host name for certificate checks and SNI: lower case, no trailing dot (RFC 6066, section 3), Punycode
 * (`bücher.example` is `xn--bcher-kva.example`), and no IPv6 zone. Returns "" for an invalid name.
 */
export function certificateHost(host: string): string {
  if (builtin("node:net").isIP(host) === 6) return host.split("%", 1)[0] as string;
  // oxlint-disable-next-line no-control-regex -- all of ASCII
  const ascii = /^[\0-\x7f]*$/u.test(host) ? host : builtin("node:url").domainToASCII(host);
  return ascii.toLowerCase().replace(/\.$/u, "");
}
