import type { Transport } from "@pipit/core";
import { tcp } from "@pipit/transport-tcp";

/** The transport of servers that are given none. */
export function defaultTransport(): Transport {
  return tcp();
}
