import { callListener, keepScope } from "@pipit/core/internal";
import type { TlsErrorEvent, TlsOptions } from "./tls-options.ts";

/**
 * Reports a TLS error that belongs to no stream. `certificateFault` is the code of what is wrong with the client's certificate, if that was
 * the reason.
 */
export type ReportTlsError = (event: TlsErrorEvent, certificateFault?: string) => void;

/**
 * Reports to the listener `onTlsError`; an error that it throws must end neither a stream nor the process. Without one, a process warning tells of certificates
 * that did not load, and of the first client's whose certificate has each fault: under TLS 1.3 such a client does not learn why it is refused.
 * Only the first, because strangers could fill a log.
 */
export function tlsErrorReporter({ onTlsError }: TlsOptions): ReportTlsError {
  const home = keepScope();
  const told = new Set<string>();
  return (event, certificateFault) => {
    if (onTlsError !== undefined) return home.runInAsyncScope(callListener, undefined, () => onTlsError(event));
    if (event.type === "reload") {
      process.emitWarning(
        `The TLS certificate could not be loaded again; the earlier one stays: ${event.error.message}`,
      );
    } else if (certificateFault !== undefined && !told.has(certificateFault)) {
      told.add(certificateFault);
      process.emitWarning(`${event.error.message}. Option tls.onTlsError gets all such errors; this is told once`);
    }
  };
}
