import { decodeUrl, type DubboUrl, matchesSelector, type ServiceSelector } from "./dubbo-url.ts";

/*
 * Runtime overrides of providers, as set by Dubbo Admin. Each rule is the name of a znode under `configurators`:
 * `override://10.0.0.1:20880/org.acme.UserService?disabled=true`. The host 0.0.0.0 matches all providers.
 */

/** A rule that overrides the parameters of matching providers. */
export type Override = DubboUrl;

const anyHost = "0.0.0.0";

/** The provider URL parameters that Pipit clients let a Dubbo override rule change. */
const names = ["disabled", "weight"] as const;

/** The parameters of an override rule that say where it applies, and change nothing. */
const selecting =
  /^(?:category|dynamic|enabled|priority|application|interface|group|version|providers|side|anyhost|check|configVersion|compatible_config|)$/;

/** Describes the part of a rule under `configurators` that Pipit does not apply. Undefined if it applies all of it. */
export function unappliedPart({ scheme, host, port, parameters }: Override): string | undefined {
  if (scheme !== "override") return `${scheme}:// rule`;
  if (port === 0 && host !== anyHost) return `override for the consumer at ${host}`;
  const others = [...parameters.keys()].filter((key) => !selecting.test(key) && !names.some((name) => name === key));
  return others.length === 0 ? undefined : `override of ${others.join(", ")}`;
}

/** Whether a YAML document of the configuration center is an enabled rule. */
export function isActiveRule(yaml: string): boolean {
  return yaml.trim() !== "" && !/^enabled: *false\b/m.test(yaml);
}

/** The error that reports a rule which Pipit does not apply. */
export function unappliedRuleError(what: string): Error {
  return new Error(`Java consumers apply this ${what}, but Pipit does not`);
}

/**
 * Parses override rules from znode names. Host-specific rules sort last and so take precedence.
 *
 * @param onIgnored receives names that are not URLs
 */
export function readOverrides(
  nodes: readonly string[],
  wanted: ServiceSelector,
  onIgnored: (name: string, error: unknown) => void,
): readonly Override[] {
  const overrides = nodes.flatMap((name) => {
    try {
      const url = decodeUrl(name);
      const isOn = url.scheme === "override" && url.parameters.get("enabled") !== "false";
      return isOn && matchesSelector(url, wanted) ? [url] : [];
    } catch (error) {
      onIgnored(name, error);
      return [];
    }
  });
  const rank = ({ host, parameters }: Override): number =>
    (host === anyHost ? 0 : 1e9) + Number(parameters.get("priority") ?? 0);
  return overrides.sort((a, b) => rank(a) - rank(b));
}

/** Returns a provider's parameters after applying the overrides for the consumer `application`. */
export function applyOverrides(
  overrides: readonly Override[],
  { host, port, parameters }: DubboUrl,
  application: string,
): ReadonlyMap<string, string> {
  const changed = new Map(parameters);
  const own = { version: parameters.get("version"), group: parameters.get("group") };
  for (const override of overrides) {
    // A consumer of all versions or groups has the rules of all.
    if (!matchesSelector(override, own)) continue;
    // A rule with a host but no port targets the consumer on that host.
    const isHere =
      override.port === 0
        ? override.host === anyHost
        : override.port === port && (override.host === anyHost || override.host === host);
    const providers = override.parameters.get("providers")?.split(",") ?? [anyHost];
    const isMeant = providers.some((one) => one.startsWith(anyHost) || one === `${host}:${port}`);
    const consumer = override.parameters.get("application") ?? "*";
    if (!isHere || !isMeant || (consumer !== "*" && consumer !== application)) continue;
    for (const name of names) {
      const value = override.parameters.get(name);
      if (value !== undefined) changed.set(name, value);
    }
  }
  return changed;
}
