import type { Transport } from "@pipit/core";

/** Used in browsers, which have no TCP, and under the condition `pipit-no-default-transport`. @throws TypeError */
export function defaultTransport(): Transport {
  throw new TypeError(
    "createClient needs the transport option in a browser, or if bundled with pipit-no-default-transport",
  );
}
