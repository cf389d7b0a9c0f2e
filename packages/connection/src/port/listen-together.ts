// Tested in packages/conformance/test/protocols/shared-port.test.ts.
import { sharePort } from "#share-port";
import type { ListenAddress, Listener, ListenOptions, Transport } from "@pipit/core";

/**
 * Opens one port for several transports.
 *
 * @throws TypeError if the transports cannot share a port, or more than one has TLS options
 */
export async function listenTogether(
  transports: readonly Transport[],
  where: ListenAddress,
  options: ListenOptions,
): Promise<Listener> {
  const only = transports.length === 1 ? transports[0] : undefined;
  return only === undefined ? sharePort(transports, where, options) : only.listen(where, options);
}
