// Tested in test/integration/client/resume-stream.test.ts.
import { type Clock, isRpcError, type Random, RpcError, systemClock } from "@pipit/core";
import {
  assertType,
  type BackoffOptions,
  backoffMs,
  callingContext,
  callListener,
  checkedPositive,
  checkOptions,
  defaultBackoff,
  plainOptions,
  syncResult,
  unpooledRandom,
} from "@pipit/core/internal";
import { given } from "../support/given.ts";
import { JoinedSignal } from "../support/joined-signal.ts";
import { signals as signalHub } from "../support/signal-hub.ts";
import { observePage } from "./page-events.ts";
import { neverMs, restartPolicy } from "./restart-policy.ts";

/** Options of {@link resumeStream}. Any other option, such as `timeoutMs`, applies to each call. */
export interface ResumeOptions {
  /** Cancels the stream, also between two calls. The loop then throws `cancelled`. Default: that of the method's client. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Delays between calls. They start over after an item, after a call that lasted longer than `maxMs`, and when a
   * page goes online. Default: 1 s, growing 1.6-fold to 30 s, each ± 20 %.
   *
   * @remarks The error's `retryAfterMs` is added to each delay. A reconnect loop of your own needs a backoff too,
   * because `retryAfterMs` is 0 after a subscription has expired.
   *
   * A delay does not end when the server returns, even if the client's other calls succeed.
   */
  readonly backoff?: BackoffOptions | undefined;
  /**
   * Whether to call again after an error. `failures` counts those since the last item, from 1. Default: without limit, after
   * `unavailable`, `deadline_exceeded`, `resource_exhausted` with `retryAfterMs`, and a proxy's 5xx page; five times in a
   * row if the client's function `headers` or `credentials` fails; ten times after the handler's unexpected errors, such
   * as a failed query; never after a declared error.
   *
   * @remarks The count of unexpected errors starts over after five minutes without one, but not after an item.
   *
   * By default, these failures also restart the stream without limit: a proxy's 408 page; its 404 page, except in the
   * first call; an HTTP/2 reset with INTERNAL_ERROR or NO_ERROR, which proxies send when a server stops; and a reset with
   * PROTOCOL_ERROR once the response has begun, which AWS's Application Load Balancer sends at its idle timeout.
   *
   * A proxy's page with status 501 or 505 does not restart it, nor does a server that forbids retries, or a closed
   * client. If `headers` or `credentials` throws an `RpcError`, its code decides.
   */
  readonly shouldRestart?: ((error: RpcError, failures: number) => boolean) | undefined;
  /**
   * Called before each delay, for example to show that the page is reconnecting. It is also called, with a delay of 0,
   * when the user comes back to a page that they had left.
   */
  readonly onRestart?: ((error: RpcError, delayMs: number) => void) | undefined;
  /** The source of time, for tests. Default: the system's. */
  readonly clock?: Clock | undefined;
  /** The source of jitter, for tests. Default: the system's. */
  readonly random?: Random | undefined;
}

/**
 * Reads a server stream, and restarts it with backoff when the connection fails. Works with any client. The handler
 * runs again for each restart, so it must be safe to repeat. The loop ends when the server ends the stream.
 *
 * In a browser, the call ends when the user leaves the page, and restarts when they come back. When the page goes online,
 * the current delay ends, unless the server asked for it with `retryAfterMs`.
 *
 * Use it only for endless streams, or those with a cursor, because a finite stream without a cursor would start again
 * from its beginning.
 *
 * @param method a server-streaming method of a client
 * @param requestAfter makes each request from the last item that was delivered, which is `undefined` before the first
 * @example
 * for await (const order of resumeStream(shop.watch, (last) => ({ after: last?.id ?? 0 }), { signal })) render(order);
 * @throws TypeError or RangeError for an invalid `backoff`
 */
export function resumeStream<Req, Item, Options extends { readonly signal?: AbortSignal | undefined }>(
  method: (request: Req, options?: Options) => AsyncIterable<Item>,
  requestAfter: (last: Item | undefined) => NoInfer<Req>,
  options?: ResumeOptions & NoInfer<Options>,
): AsyncIterableIterator<Item> {
  const {
    signal,
    backoff: givenBackoff = {},
    shouldRestart,
    onRestart,
    clock = systemClock,
    random = unpooledRandom,
    ...rest
  }: ResumeOptions = options ?? {};
  const callOptions = plainOptions(options ?? {}, rest);
  assertType("onRestart", "function | null", onRestart);
  checkOptions("resumeStream({ backoff })", givenBackoff, defaultBackoff);
  const backoff = { ...defaultBackoff, maxMs: 30_000, ...given(givenBackoff) };
  for (const name of ["baseMs", "factor", "maxMs"] as const) checkedPositive(`backoff.${name}`, backoff[name]);
  const { jitter } = backoff;
  if (!(jitter >= 0 && jitter <= 1)) throw new RangeError(`Option backoff.jitter: expected 0 to 1, got ${jitter}`);
  const controller = new JoinedSignal();
  let hasLeft = false;

  async function* read(): AsyncGenerator<Item, undefined> {
    controller.follow(signal);
    // Calls that start after the parent call has ended would not inherit its cancellation.
    const parent = callingContext(callOptions.context)?.signal;
    let last: Item | undefined;
    let failures = 0;
    let delays = 0;
    let calls = 0;
    const restartsByDefault = restartPolicy(clock);
    const page = observePage(controller.signal, () => (delays = 0));
    try {
      for (;;) {
        if (page?.wasLeft) {
          await page.returned();
          if (hasLeft) return;
          const error = new RpcError("unavailable", "The stream was interrupted because the user left the page");
          if (parent?.aborted) throw error;
          delays = 0;
          // The page has missed items. A program without a cursor reloads its data in `onRestart`.
          if (!controller.signal.aborted) callListener(() => onRestart?.(error, 0));
        }
        const request = requestAfter(last);
        const startMs = clock.now();
        const isFirst = ++calls === 1;
        const callSignal = page?.callSignal ?? controller.signal;
        if (!signal) controller.followDefaultsOf(callSignal);
        try {
          // If the signal ended the delay, this call fails at once, with the client's own `cancelled` error.
          for await (last of method(request, { ...callOptions, signal: callSignal } as Options)) {
            failures = delays = 0;
            yield last;
          }
          // A wrapper of the method may end without an error when its signal aborts.
          if (!page?.wasLeft) return;
        } catch (error) {
          if (hasLeft) return;
          if (controller.signal.aborted || parent?.aborted) throw error;
          if (page?.wasLeft) continue;
          if (!isRpcError(error) || isClientClosed(error)) throw error;
          failures++;
          const restarts =
            shouldRestart === undefined
              ? restartsByDefault({ error, failures, startMs, isFirst })
              : syncResult("shouldRestart", shouldRestart(error, failures));
          if (!restarts) throw error;
          const { retryAfterMs = 0 } = error;
          // A quiet stream may have worked for hours without an item.
          if (clock.now() - startMs > backoff.maxMs) delays = 0;
          const delayMs = backoffMs(++delays, backoff, random) + (retryAfterMs < neverMs ? retryAfterMs : 0);
          callListener(() => onRestart?.(error, delayMs));
          const signals = [controller.signal];
          if (parent !== undefined) signals.push(parent);
          // A server's request to wait holds even if the page goes online.
          if (page !== undefined && retryAfterMs === 0) signals.push(page.delaySignal);
          await sleep(clock, delayMs, signals);
          if (hasLeft) return;
          if (parent?.aborted) throw error;
        }
      }
    } finally {
      page?.stop();
      controller.stop();
    }
  }

  const items = read();
  // A generator's `return` and `throw` wait for a pending `next`, which may take forever.
  const end = items.return.bind(items);
  const leave = (): ReturnType<typeof end> => ((hasLeft = true), controller.abort(), end(undefined));
  async function fail(thrown: unknown): Promise<never> {
    await leave();
    throw thrown;
  }
  return Object.assign(items, { return: leave, throw: fail });
}

/** A closed client fails its calls for good. A wrapper or a token function reports that error as its `cause`. */
function isClientClosed(error: RpcError): boolean {
  return [error, error.cause].some((each) => isRpcError(each) && each.raisedBy === "closed client");
}

/** Resolves after the delay, or as soon as a signal aborts. */
function sleep(clock: Clock, delayMs: number, signals: readonly AbortSignal[]): Promise<void> {
  return new Promise((resolve) => {
    if (signals.some((signal) => signal.aborted)) return resolve();
    const wake = (): void => {
      stopTimer();
      for (const signal of signals) signalHub.remove(signal, listener);
      resolve();
    };
    const listener = { onSignal: wake };
    const stopTimer = clock.after(delayMs, wake);
    for (const signal of signals) signalHub.add(signal, listener);
  });
}
