import { formatAddress } from "@pipit/core/internal";
import { type VersionAndGroup, wildcard } from "../calls/provider-target.ts";

/*
 * Dubbo URLs, such as `tri://10.0.0.1:50051/org.acme.UserService?application=users&version=1.0.0`. Percent-encoded, a
 * URL is the name of a znode.
 */

/** A parsed Dubbo URL, which describes a provider or an override rule. */
export interface DubboUrl {
  readonly scheme: string;
  readonly host: string;
  /** The port; 0 if the URL has none. */
  readonly port: number;
  /** The path, which is the interface unless the provider has chosen another. */
  readonly service: string;
  readonly parameters: ReadonlyMap<string, string>;
}

/** Encodes a URL as a znode name. */
export function encodeUrl({ scheme, host, port, service, parameters }: DubboUrl): string {
  const query = Array.from(parameters, ([name, value]) => `${name}=${value}`).join("&");
  const url = `${scheme}://${formatAddress(host, port)}/${service}?${query}`;
  // A Java string may have a lone surrogate, for which `encodeURIComponent` throws.
  return encodeURIComponent(url.replace(/\p{Surrogate}/gu, "\ufffd"));
}

/**
 * Parses a znode name.
 * @throws TypeError or URIError if it is not a Dubbo URL
 */
export function decodeUrl(name: string): DubboUrl {
  // Java writes a space as "+".
  const url = decodeURIComponent(name.replaceAll("+", " "));
  const found = /^([\w.+-]+):\/\/(?:[^@/]*@)?(?:\[([^\]]+)\]|([^:/]+))(?::(\d+))?\/([^?]*)(?:\?(.*))?$/s.exec(url);
  if (found === null) throw new TypeError("Expected a URL such as dubbo://10.0.0.1:20880/org.acme.UserService");
  const [, scheme = "", ipv6, name4 = "", port = "0", service = "", query = ""] = found;
  const pairs = query.split("&").map((pair): [string, string] => {
    const [key = "", value = ""] = pair.split(/=(.*)/s);
    return [key, value];
  });
  // Up to Dubbo 2.7.1, settings for all services of a provider have the prefix `default.`.
  const defaults = pairs.flatMap(([key, value]) =>
    key.startsWith("default.") ? [[key.slice(8), value] as const] : [],
  );
  return { scheme, host: ipv6 ?? name4, port: Number(port), service, parameters: new Map([...defaults, ...pairs]) };
}

/** The version and group that select a service's providers, or that local providers register with. */
export type ServiceSelector = VersionAndGroup;

/** Whether a URL is for this version and group. */
export function matchesSelector(
  { parameters }: Pick<DubboUrl, "parameters">,
  { version, group }: ServiceSelector,
): boolean {
  return sameName(parameters.get("version"), version) && sameName(parameters.get("group"), group);
}

/** Whether a service version or group is the wanted one. An absent value equals `0.0.0`, as in Dubbo. */
function sameName(found = "", wanted = ""): boolean {
  const normal = (name: string): string => (name === "0.0.0" ? "" : name);
  return wanted === wildcard || normal(found) === normal(wanted);
}
