import { isLoopback } from "@pipit/core/internal";
import { resolveTiming } from "../gossip/interface/config.ts";
import { resolveEmptyProtection } from "../instances/empty-protection.ts";
import { ipVersion } from "../support/address.ts";
import type { GossipRegistryOptions } from "./gossip-options.ts";
import { assertSeeds } from "./seed-resolver.ts";

/** Validates the gossip options before any socket opens. @throws TypeError or RangeError that names the option. */
export function checkGossipOptions(
  { seeds, port = 0, keys, cluster, member, timing, ...options }: GossipRegistryOptions,
  { host, ...self }: { id: string; host: string; address: string; generation: number },
): void {
  if (ipVersion(self.address) === 0 || self.address === "0.0.0.0" || self.address === "::")
    throw new TypeError(
      `Cannot advertise "${self.address}" to the cluster: option advertise or host must be a reachable IP address`,
    );
  if (ipVersion(host) === 0) throw new TypeError(`Cannot bind gossip to "${host}": expected an IP address`);
  if (!Number.isInteger(port) || port < 0 || port > 65_535) {
    const got = JSON.stringify(port);
    throw new RangeError(`Cannot bind gossip to port ${got}: expected an integer between 0 and 65535`);
  }
  const { joinTimeoutMs, leaveTimeoutMs, emptyProtection: { windowMs, holdMs } = {} } = options;
  checkTimes({ joinTimeoutMs, leaveTimeoutMs, windowMs, holdMs });
  resolveEmptyProtection(options.emptyProtection);
  if (seeds !== undefined) assertSeeds(seeds);
  if (member === false && (seeds ?? []).length === 0 && typeof seeds !== "function")
    throw new TypeError(
      "Cannot watch a cluster without seeds: an observer (member: false) is never contacted by members",
    );
  resolveTiming({ ...self, cluster, timing });
  if (keys === undefined && options.allowPlaintext !== true && !isLoopback(host)) {
    throw new TypeError(
      `Gossip on ${host} needs the option keys, or anyone who reaches its port can register a server, and receive ` +
        "your calls. Give every process the same 32 secret random bytes. If the cluster already runs without keys, " +
        "and a firewall limits the port to your own processes, pass allowPlaintext: true",
    );
  }
}

/**
 * Validates durations. 0 and Infinity are allowed.
 *
 * @throws RangeError that names a negative or NaN option.
 */
function checkTimes(times: Readonly<Record<string, number | undefined>>): void {
  for (const [name, value] of Object.entries(times)) {
    if (value === undefined || value >= 0) continue;
    throw new RangeError(`Option ${name}: expected a number of milliseconds, at least 0, got ${String(value)}`);
  }
}
