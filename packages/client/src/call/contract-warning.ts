import type { CallFailure, Method } from "@pipit/core";
import { escapeLine, getOrInsert, methodPath, printWarning } from "@pipit/core/internal";

/** Most endpoints that one client warns about, which bounds its memory and its log in a large rollout. */
const maxEndpoints = 100;
/** Most characters of the server's explanation in the warning. */
const maxDetailChars = 500;

/** The addresses that each client has warned about. */
const warned = new WeakMap<object, Set<string>>();

/**
 * Warns once per client and endpoint if the server refused an attempt because its contract is incompatible. Such calls
 * move to another server, so a rollout would otherwise seem fine until the last compatible instance is gone.
 */
export function warnIfIncompatible(
  { error, refused }: CallFailure,
  client: object,
  address: string,
  method: Method,
): void {
  // Handlers may fail with this code too, but they cannot refuse a call.
  if (!refused || error.code !== "failed_precondition") return;
  const addresses = getOrInsert(warned, client, () => new Set<string>());
  if (addresses.has(address) || addresses.size >= maxEndpoints) return;
  addresses.add(address);
  const text =
    `The contract of ${methodPath(method)} at ${address} is incompatible with this client's, so calls succeed only ` +
    `while another server is compatible. ${error.message.slice(0, maxDetailChars)}`;
  printWarning(escapeLine(text), "PipitWarning");
}
