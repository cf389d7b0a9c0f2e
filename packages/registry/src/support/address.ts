import { isLoopback } from "@pipit/core/internal";
import { rejectNacos } from "./reject-nacos.ts";
import { builtin } from "../system/builtin.ts";

/**
 * Parses `host:port`, `[v6]:port` or `unix:/path`, ignoring whitespace around `host:port`. A Unix address is returned
 * whole as the host, with port 0.
 *
 * @throws TypeError for any other format.
 */
export function parseAddress(text: string): { host: string; port: number } {
  rejectNacos(text);
  if (text.startsWith("unix:") && text.length > "unix:".length) return { host: text, port: 0 };
  const match = /^\s*(?:\[([^\]]+)\]|([^\s:[\]]+)):(\d{1,5})\s*$/.exec(text);
  const port = Number(match?.[3]);
  if (match === null || port > 65_535) {
    // The text before an @ may be a password.
    const shown = JSON.stringify(text.replace(/^.*@/s, "…@"));
    throw new TypeError(`Cannot parse address ${shown}: expected host:port, [v6]:port or unix:/path`);
  }
  return { host: (match[1] ?? match[2]) as string, port };
}

/**
 * Parses `ip:port` or `[ipv6]:port`, and returns `undefined` for anything else, such as a host name or port 0. Safe for
 * untrusted input: it never throws or triggers a DNS lookup.
 */
export function parseIpPort(text: string): { host: string; port: number } | undefined {
  const colon = text.lastIndexOf(":");
  const host = text.startsWith("[") && text[colon - 1] === "]" ? text.slice(1, colon - 1) : text.slice(0, colon);
  const port = Number(text.slice(colon + 1));
  if (!Number.isInteger(port) || port < 1 || port > 65_535 || ipVersion(host) === 0) return undefined;
  return { host, port };
}

/** 4 or 6 for an IP address of that version, 0 for anything else. */
export function ipVersion(host: string): number {
  return builtin("node:net").isIP(host);
}

/** Whether only processes of the same machine can connect to the host. */
export function isLocal(host: string): boolean {
  // A host name may also start with "127.".
  return (isLoopback(host) && ipVersion(host) !== 0) || host === "localhost" || host.startsWith("unix:");
}
