import type { Transport } from "@pipit/core";
import { tcp } from "@pipit/transport-tcp";

let shared: Transport | undefined;

/**
 * The transport of clients that are given none. All of them share it, and with it the schemas that servers have confirmed, so that these
 * are sent once per server and not once per client.
 */
export function defaultTransport(): Transport {
  return (shared ??= tcp());
}
