// `#debug` outside browsers: the client's lines in the debug log.
// Tested in test/integration/client/debug-log.test.ts.
import type { Endpoint, Pool } from "@pipit/balancer";
import type { CallFailure, Method, NoRetryReason, RpcError } from "@pipit/core";
import { debugLog, messageOf } from "@pipit/core/internal";

interface ListedEndpoint {
  readonly address: string;
  readonly state?: string | undefined;
  readonly weight?: number | undefined;
  readonly tag?: string | undefined;
}

interface Attempt {
  readonly method: Method;
  readonly pick: { readonly endpoint: ListedEndpoint } | undefined;
}

/** The events of a client. A failed attempt is logged with its code only: a server's error text may quote the request. */
export class ClientDebugLog {
  connection(address: string, event: string, error?: RpcError): void {
    debugLog?.(`connection to ${address}: ${event}${error === undefined ? "" : `: ${error.message}`}`);
  }

  discovery(service: string, endpoints: readonly ListedEndpoint[], whyNone: string): void {
    const listed = endpoints.map(({ address, state = "up", weight = 1, tag }) => {
      const notes = [state !== "up" && state, weight !== 1 && `weight ${weight}`, tag !== undefined && `tag ${tag}`];
      return notes.some(Boolean) ? `${address} (${notes.filter(Boolean).join(", ")})` : address;
    });
    debugLog?.(`discovery ${service}: ${listed.join(", ") || `no endpoints${whyNone}`}`);
  }

  discoveryFailed(service: string, error: unknown): void {
    debugLog?.(`discovery ${service}: the watch failed: ${messageOf(error)}`);
  }

  /** Logs the start and end of each ejection from a built-in pool. */
  observe<E extends Endpoint>(target: string, pool: Pool<E> | undefined): void {
    if (pool === undefined || !("onEjection" in pool)) return;
    pool.onEjection = ({ address }, ejection) => {
      const what = ejection && `ejected for ${Math.round(ejection.remainingMs)} ms (${ejection.reason})`;
      debugLog?.(`ejection ${target}: ${address} ${what ?? "restored"}`);
    };
  }

  /** Logs a retry after a backoff or, without `delayMs`, of a call that has not run. */
  retry(attempt: Attempt, error: RpcError, delayMs?: number): void {
    const when = delayMs === undefined ? "without backoff, since it did not run" : `in ${Math.round(delayMs)} ms`;
    this.#failed(attempt, error, `retrying ${when}`);
  }

  /** Logs a failure whose retry would be safe, but is not allowed. */
  noRetry(attempt: Attempt, error: RpcError, why: NoRetryReason): void {
    this.#failed(attempt, error, `not retried (${describeReason(why)})`);
  }

  /** Logs a failure that cannot be retried, if it is of a kind that a retry might have fixed. */
  notRetryable(attempt: Attempt, { error, handled }: CallFailure): void {
    if (error.code !== "unavailable" && error.code !== "resource_exhausted") return;
    this.#failed(attempt, error, `not retried (handled: ${handled}, idempotency: ${attempt.method.idempotency})`);
  }

  hedge({ service, name }: Method, atMs: number, refusal: NoRetryReason | undefined): void {
    const next = refusal === undefined ? "hedging" : `not hedged (${describeReason(refusal)})`;
    debugLog?.(`retry ${service}/${name}: no response after ${Math.round(atMs)} ms, ${next}`);
  }

  #failed({ method, pick }: Attempt, { code }: RpcError, next: string): void {
    debugLog?.(`retry ${method.service}/${method.name}: ${code} at ${pick?.endpoint.address}, ${next}`);
  }
}

/** The record's name `tree spent` alone would not lead a reader to `retry.maxAttempts`. */
function describeReason(why: NoRetryReason): string {
  return why === "tree spent" ? "tree spent: no attempts left, see retry.maxAttempts" : why;
}

/** Undefined unless the process started with `NODE_DEBUG=pipit`. */
export const debug: ClientDebugLog | undefined = debugLog && new ClientDebugLog();
