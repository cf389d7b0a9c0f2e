import type { Transport } from "@pipit/core";
import { tcpClient } from "@pipit/transport-tcp/internal";

let shared: Transport | undefined;

/** The default transport. Clients share it and its schema cache, so each schema is sent once per server. */
export function defaultTransport(): Transport {
  return (shared ??= tcpClient());
}
