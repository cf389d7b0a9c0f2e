import type { Transport } from "@pipit/core";
import { tcp } from "@pipit/transport-tcp";

let shared: Transport | undefined;

/** The default transport. Clients share it and its schema cache, so each schema is sent once per server. */
export function defaultTransport(): Transport {
  return (shared ??= tcp());
}
