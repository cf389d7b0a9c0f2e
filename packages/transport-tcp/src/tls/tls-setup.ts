import type { TLSSocket } from "node:tls";
import { type Clock, RpcError } from "@pipit/core";
import { messageOf } from "@pipit/core/internal";
import type { BindAddress } from "../support/node-error.ts";
import { tlsErrorReporter } from "./report-tls-error.ts";
import { TlsContextCache } from "./tls-contexts.ts";
import { checkTlsOptions, type TlsOptions } from "./tls-options.ts";
import { type ServerTls, TlsAcceptor } from "./tls-server.ts";
import { type AssertServer, serverAssertion } from "./verify-server.ts";

/** The client's TLS options, with its loaded certificates. */
export interface ClientTls {
  readonly options: TlsOptions;
  readonly contexts: TlsContextCache;
  readonly assertServer: AssertServer | undefined;
}

/** Creates the TLS state of a transport. @throws TypeError or RangeError for an invalid option */
export function tlsOf(options: TlsOptions, clock: Clock): ClientTls & ServerTls {
  checkTlsOptions(options);
  const report = tlsErrorReporter(options);
  const contexts = new TlsContextCache(options, clock, (error) => report({ type: "reload", error }));
  return { options, clock, report, contexts, assertServer: serverAssertion(options) };
}

/** Loads the certificate of a listener, and creates its acceptor. @throws RpcError `invalid_argument` */
export async function createAcceptor(
  bindAddress: BindAddress,
  tls: ServerTls,
  alpn: readonly string[],
  onSocket: (socket: TLSSocket) => void,
): Promise<TlsAcceptor> {
  const missing = missingTlsOption(tls.options);
  if (missing !== undefined) {
    throw new RpcError("invalid_argument", `Cannot listen on ${bindAddress.address} with TLS: ${missing}`);
  }
  try {
    const { main } = await tls.contexts.get();
    return new TlsAcceptor(tls, main, alpn, onSocket);
  } catch (error) {
    const text = `Cannot listen on ${bindAddress.address} with TLS: ${messageOf(error)}`;
    throw new RpcError("invalid_argument", text, { cause: error });
  }
}

/** Returns a message that names a missing server TLS option, or undefined if none is missing. */
function missingTlsOption({ ca, cert, key, requestClientCert = false }: TlsOptions): string | undefined {
  if (cert === undefined || key === undefined) return "options tls.cert and tls.key are required";
  if (requestClientCert === false || ca !== undefined) return undefined;
  // Node's bundled public CAs issue certificates to anybody.
  return "requestClientCert requires option tls.ca, the CAs that may sign client certificates";
}
