import { checkOptions, describeValue, type OptionNames } from "@pipit/core/internal";

/** PEM text of certificates or a key: a string, bytes, or several of them to be joined. */
export type Pem = string | Uint8Array | readonly (string | Uint8Array)[];

/** PEM text, or a function that returns it. With a function, new connections use a renewed file without a restart. */
export type PemSource = Pem | (() => Pem | Promise<Pem>);

/** A certificate with its private key. */
export interface TlsIdentity {
  /** The certificate, followed by the certificates of the authorities between it and the root. */
  readonly cert: PemSource;
  readonly key: PemSource;
  /** Decrypts the key. */
  readonly passphrase?: string | undefined;
}

/**
 * TLS options for both ends. A server needs `cert` and `key`. A client always checks the server's certificate; no option turns that off.
 */
export interface TlsOptions {
  /**
   * Certificates of the authorities to trust. Default: those that come with Node. Give your own for private authorities; with
   * `requestClientCert` you must.
   */
  readonly ca?: PemSource | undefined;
  /** This end's certificate: for a server, or for a client where the server asks for one. */
  readonly cert?: PemSource | undefined;
  /** Private key of `cert`. */
  readonly key?: PemSource | undefined;
  /** Decrypts `key`. */
  readonly passphrase?: string | undefined;
  /** Client: the name that the server's certificate must be for, and that SNI asks for. Default: the host of the address. */
  readonly serverName?: string | undefined;
  /** Server: other certificates by the host name that a client asks for (SNI). For other names `cert` is used. */
  readonly names?: Readonly<Record<string, TlsIdentity>> | undefined;
  /**
   * Server: `true` accepts only clients with a certificate signed by `ca` (mutual TLS). `"optional"` also accepts clients without one,
   * which then have no `peer.certificate`. A certificate that is not valid is ignored there, and `onTlsError` told. Default false: no
   * certificate is requested.
   */
  readonly requestClientCert?: boolean | "optional" | undefined;
  /** Default `"TLSv1.2"`. */
  readonly minVersion?: "TLSv1.2" | "TLSv1.3" | undefined;
  /** ALPN protocols to offer or accept, best first. Default none: then the peer's choice does not matter. */
  readonly alpn?: readonly string[] | undefined;
  /** Longest time from an accepted connection to the end of its handshake, in milliseconds. Default 10,000; Infinity for no limit. */
  readonly handshakeTimeoutMs?: number | undefined;
  /**
   * Server: called when a handshake fails or ignores the client's certificate, and when a function of `cert`, `key`, `ca` or `names` throws,
   * gives no valid certificate, or gives nothing within 2 s. Then the earlier certificate stays in use, and the function is called again
   * after 30 s. Default: process warnings, for clients only if their certificate is refused or ignored, and once for each reason.
   */
  readonly onTlsError?: ((event: TlsErrorEvent) => void) | undefined;
}

/** Every name of {@link TlsOptions}. */
const tlsOptionNames: OptionNames<TlsOptions> = {
  ca: 1,
  cert: 1,
  key: 1,
  passphrase: 1,
  serverName: 1,
  names: 1,
  requestClientCert: 1,
  minVersion: 1,
  alpn: 1,
  handshakeTimeoutMs: 1,
  onTlsError: 1,
};

/**
 * Refuses unknown options, and values that would be taken for less strict ones: `requestClientCert: "true"`, from an environment variable, is
 * not `true`.
 *
 * @throws TypeError or RangeError that names the option
 */
export function checkTlsOptions(options: TlsOptions): void {
  checkOptions("tcp({ tls })", options, tlsOptionNames);
  const { requestClientCert = false, minVersion = "TLSv1.2", handshakeTimeoutMs = 1 } = options;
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

/** A TLS error at a server that belongs to no stream. */
export interface TlsErrorEvent {
  /** `handshake` also tells of a client that was let in without its certificate, because that is not valid. */
  readonly type: "handshake" | "reload";
  readonly error: Error;
  /** The client that it is about. */
  readonly peerAddress?: string | undefined;
}
