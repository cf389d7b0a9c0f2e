import { ipVersion, isLocal } from "../support/address.ts";

/**
 * Checks that the secret of an option may be sent to these servers.
 * @throws TypeError if it would be sent to another machine without TLS
 */
export function assertProtected(option: string, servers: readonly URL[], allowPlaintext: boolean | undefined): void {
  if (allowPlaintext === true) return;
  for (const { protocol, hostname } of servers) {
    const host = hostname.replace(/^\[|\]$/g, "");
    if (protocol === "https:" || host === "localhost" || (ipVersion(host) !== 0 && isLocal(host))) continue;
    throw new TypeError(`Option ${option} is not sent over plaintext to ${hostname}; use TLS or allowPlaintext`);
  }
}
