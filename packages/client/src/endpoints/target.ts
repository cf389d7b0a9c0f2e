import type { Registry } from "@pipit/core";

/** The servers that a client calls: an address, a list of addresses, or a registry that resolves service names. */
export type Target = string | readonly string[] | { readonly registry: Registry };

/** A client's validated `target` option: a list of addresses, or a service registry. */
export type ParsedTarget =
  | {
      readonly type: "addresses";
      readonly addresses: readonly string[];
      readonly text: string;
      readonly registry?: undefined;
    }
  | { readonly type: "registry"; readonly registry: Registry; readonly text: string };

/** Matches a server address: `host:port`, `[v6]:port` or `unix:/path`. */
const addressPattern = /^(?:unix:.+|\[[0-9a-fA-F:.%]+\]:\d{1,5}|[^\s:[\]/]+:\d{1,5})$/;

/** Validates and normalizes a client's `target` option. @throws TypeError for a malformed target */
export function parseTarget(target: Target): ParsedTarget {
  if (typeof target === "string") return { type: "addresses", addresses: [checked(target)], text: target };
  if (Array.isArray(target)) {
    const addresses = [...new Set((target as readonly string[]).map(checked))];
    if (addresses.length === 0) throw new TypeError("Client target: expected at least one address, got an empty list");
    return { type: "addresses", addresses, text: addresses.join(",") };
  }
  const registry = (target as { readonly registry?: Registry } | undefined)?.registry;
  if (typeof registry?.watch !== "function") {
    throw new TypeError(`Client target: expected "host:port", a list of them, or { registry }, got ${typeof target}`);
  }
  return { type: "registry", registry, text: "registry" };
}

/**
 * `host:port`, with brackets around an IPv6 host. A `host` that is a whole address (`unix:/path`) is returned as it is.
 */
export function addressOf(host: string, port: number): string {
  if (host.startsWith("unix:")) return host;
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

function checked(address: string): string {
  const port = Number(/:(\d+)$/.exec(address)?.[1] ?? 0);
  if (typeof address !== "string" || !addressPattern.test(address) || port > 65_535) {
    throw new TypeError(
      `Client target ${JSON.stringify(address)}: expected "host:port", "[v6]:port" or "unix:/path", ` +
        `such as "127.0.0.1:50051"`,
    );
  }
  return address;
}
