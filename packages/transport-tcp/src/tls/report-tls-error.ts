import { callListener, debugLog, keepScope } from "@pipit/core/internal";
import type { TlsErrorEvent, TlsOptions } from "./tls-options.ts";

/** Reports a TLS handshake or certificate reload error, with the client certificate's error code if there is one. */
export type ReportTlsError = (event: TlsErrorEvent, certificateFault?: string) => void;

/**
 * Reports to `onTlsError`, whose exceptions are contained. Without that listener, emits process warnings for failed
 * reloads and for rejected client certificates, since a TLS 1.3 client may not learn why it was rejected. Warns once
 * per verification error code, so that untrusted clients cannot flood the log.
 */
export function tlsErrorReporter({ onTlsError }: TlsOptions): ReportTlsError {
  const scope = keepScope();
  const warned = new Set<string>();
  return (event, certificateFault) => {
    debugLog?.(`tls ${event.type}: ${event.error.message}`);
    if (onTlsError !== undefined) return scope.runInAsyncScope(callListener, undefined, () => onTlsError(event));
    if (event.type === "reload") {
      process.emitWarning(`Cannot reload the TLS certificate, keeping the previous one: ${event.error.message}`);
    } else if (certificateFault !== undefined && !warned.has(certificateFault)) {
      warned.add(certificateFault);
      process.emitWarning(`${event.error.message}. This warning is shown once; set tls.onTlsError to see all`);
    }
  };
}
