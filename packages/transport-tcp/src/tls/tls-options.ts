import type { PeerCertificate } from "@pipit/core";
import { checkOptions, describeValue, type OptionNames } from "@pipit/core/internal";

/** PEM-encoded certificates or a key: a string, bytes, or an array of parts that are concatenated. */
export type Pem = string | Uint8Array | readonly (string | Uint8Array)[];

/** PEM text, or a function that returns it. With a function, new connections use a renewed file without a restart. */
export type PemSource = Pem | (() => Pem | Promise<Pem>);

/** A certificate with its private key. */
export interface TlsIdentity {
  /** The certificate, followed by its intermediate CA certificates. */
  readonly cert: PemSource;
  readonly key: PemSource;
  /** The passphrase of an encrypted `key`. */
  readonly passphrase?: string | undefined;
}

/** TLS options. A server needs `cert` and `key`. A client always verifies the server's certificate. */
export interface TlsOptions {
  /** Trusted CA certificates. Default: Node's bundled CAs. Required with `requestClientCert`. */
  readonly ca?: PemSource | undefined;
  /** The certificate chain to present: a server's, or a client's for mutual TLS (mTLS). */
  readonly cert?: PemSource | undefined;
  /** Private key of `cert`. */
  readonly key?: PemSource | undefined;
  /** The passphrase of an encrypted `key`. */
  readonly passphrase?: string | undefined;
  /** Client: the name to send in SNI and to verify the certificate against. Default: the host of the address. */
  readonly serverName?: string | undefined;
  /**
   * Client: replaces the check of the host name, as for a SPIFFE id. Runs after the chain is verified, and before
   * anything is sent. Any result but `true`, also a promise, rejects the server.
   */
  readonly verifyServer?: ((certificate: PeerCertificate, serverName: string) => boolean) | undefined;
  /** Server: additional certificates by SNI host name. `cert` is used for all other names. */
  readonly names?: Readonly<Record<string, TlsIdentity>> | undefined;
  /**
   * Server: `true` requires a client certificate signed by `ca` (mutual TLS). `"optional"` also accepts clients without
   * a certificate, which then have no `peer.certificate`; an invalid certificate is ignored and reported to
   * `onTlsError`. Default false: no certificate is requested.
   */
  readonly requestClientCert?: boolean | "optional" | undefined;
  /** Minimum TLS version. Default `"TLSv1.2"`. */
  readonly minVersion?: "TLSv1.2" | "TLSv1.3" | undefined;
  /** ALPN protocols to offer or accept, in order of preference. Default none: the peer's choice is ignored. */
  readonly alpn?: readonly string[] | undefined;
  /** Server: timeout of the TLS handshake, in milliseconds. Default 10,000; Infinity for no limit. */
  readonly handshakeTimeoutMs?: number | undefined;
  /**
   * Server: called when a handshake fails, a client certificate is ignored, or a reload of `cert`, `key`, `ca` or
   * `names` fails or exceeds 2 s. The previous certificate then stays in use; a reload that hangs is retried after 30
   * s. Default: process warnings for failed reloads, and once per reason for rejected or ignored client certificates.
   */
  readonly onTlsError?: ((event: TlsErrorEvent) => void) | undefined;
}

/** The names of all {@link TlsOptions}, for rejecting unknown options. */
const tlsOptionNames: OptionNames<TlsOptions> = {
  ca: "string | object | function",
  cert: "string | object | function",
  key: "string | object | function",
  passphrase: 1,
  serverName: 1,
  verifyServer: 1,
  names: "object",
  requestClientCert: 1,
  minVersion: 1,
  alpn: 1,
  handshakeTimeoutMs: 1,
  onTlsError: 1,
};

/**
 * Validates TLS options strictly, so that a value such as `requestClientCert: "true"` cannot weaken security.
 *
 * @throws TypeError or RangeError that names the option
 */
export function checkTlsOptions(options: TlsOptions): void {
  checkOptions("tcp({ tls })", options, tlsOptionNames);
  const { requestClientCert = false, minVersion = "TLSv1.2", handshakeTimeoutMs = 1, verifyServer } = options;
  if (verifyServer !== undefined && typeof verifyServer !== "function") {
    throw new TypeError(`Option tls.verifyServer: expected a function, got ${describeValue(verifyServer)}`);
  }
  assertOneOf("requestClientCert", requestClientCert, [true, false, "optional"]);
  assertOneOf("minVersion", minVersion, ["TLSv1.2", "TLSv1.3"]);
  if (!(handshakeTimeoutMs > 0)) {
    const got = describeValue(handshakeTimeoutMs);
    throw new RangeError(`Option tls.handshakeTimeoutMs: expected more than 0, got ${got}`);
  }
}

function assertOneOf(option: string, value: unknown, allowed: readonly unknown[]): void {
  if (allowed.includes(value)) return;
  const names = allowed.map((one) => JSON.stringify(one)).join(" or ");
  throw new TypeError(`Option tls.${option}: expected ${names}, got ${describeValue(value)}`);
}

/** A failed TLS handshake or certificate reload, as passed to `onTlsError`. */
export interface TlsErrorEvent {
  /** What failed. `handshake` also covers a client that was accepted with its invalid certificate ignored. */
  readonly type: "handshake" | "reload";
  readonly error: Error;
  /** The client's address, for `handshake` events. */
  readonly peerAddress?: string | undefined;
}
