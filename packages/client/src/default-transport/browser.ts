import type { Transport } from "@pipit/core";

/** Browsers have no TCP, so there is no default transport. @throws TypeError always */
export function defaultTransport(): Transport {
  throw new TypeError("createClient needs the transport option in a browser, where TCP is not available");
}
