import { isLocal } from "@pipit/registry/internal";
import type { RegistryTlsOptions } from "./tls.ts";

/** A registry server, and whether connections to it use TLS. */
export interface SecretRecipient {
  /** A host name, an IP address without brackets, or `unix:/path`. */
  readonly host: string;
  readonly hasTls: boolean;
}

/**
 * Checks that the secret of an option may be sent to these servers.
 * @throws TypeError if it would be sent to another machine without TLS
 */
export function assertProtected(
  option: string,
  servers: readonly (URL | SecretRecipient)[],
  allowPlaintext: boolean | undefined,
): void {
  if (allowPlaintext === true) return;
  for (const server of servers) {
    const { host, hasTls } = server instanceof URL ? recipientAt(server) : server;
    if (hasTls || isLocal(host)) continue;
    throw new TypeError(`Option ${option} is not sent over plaintext to ${host}; use TLS or allowPlaintext`);
  }
}

function recipientAt({ protocol, hostname }: URL): SecretRecipient {
  return { host: hostname.replace(/^\[|\]$/g, ""), hasTls: protocol === "https:" };
}

/** @throws TypeError if the option `tls` is set although the URL of a server selects plaintext. */
export function assertTlsApplies(where: string, tls: RegistryTlsOptions | undefined, servers: readonly URL[]): void {
  const plaintext = servers.filter(({ protocol }) => protocol === "http:").map(({ origin }) => origin);
  if (!tls || plaintext.length === 0) return;
  throw new TypeError(`${where}: the option tls needs https: URLs, got ${plaintext.join(", ")}`);
}
