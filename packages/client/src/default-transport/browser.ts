import type { Transport } from "@pipit/core";

/** Always throws a TypeError: browsers and `pipit-no-default-transport` bundles have no default (TCP) transport. */
export function defaultTransport(): Transport {
  throw new TypeError(
    "createClient needs the transport option in a browser, or if bundled with pipit-no-default-transport",
  );
}
