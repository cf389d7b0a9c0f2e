import type { Transport } from "@pipit/core";
import { tcpClient } from "@pipit/transport-tcp/internal";

let shared: Transport | undefined;

/** The default transport. It has no state of its own, so all clients share it. */
export function defaultTransport(): Transport {
  return (shared ??= tcpClient());
}
