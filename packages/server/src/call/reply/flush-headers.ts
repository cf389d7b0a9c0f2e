import { isThenable } from "@pipit/core/internal";
import { reportUnsent } from "./end-call.ts";
import { iteratorOf } from "./reply-pump.ts";
import type { ServerCall } from "../server-call.ts";

/**
 * If the transport asks for it, wraps a streaming handler's result so that the response headers are sent when the handler
 * first waits. No timer is involved, so whether a cookie is set in time never depends on timing.
 */
export function flushAtFirstWait(call: ServerCall, result: unknown): unknown {
  if (call.incoming.flushesHeaders !== true) return result;
  if (!isThenable(result)) return flushAtFirstRead(call, result);
  const promise = Promise.resolve(result);
  flushIfPending(call, promise);
  return promise.then((items) => flushAtFirstRead(call, items));
}

/** The part of {@link flushAtFirstWait} for a handler's promise. The stream that it resolves with needs the rest. */
export function flushIfPending(call: ServerCall, result: Promise<unknown>): void {
  if (call.incoming.flushesHeaders !== true) return;
  // An async function that has not waited may return a generator, whose code has yet to run.
  const waiting = Symbol();
  Promise.race([result, Promise.resolve(waiting)]).then(
    (first) => first === waiting && flush(call),
    () => undefined,
  );
}

/** A generator runs up to its first `await` or `yield` during the first `next()`. */
function flushAtFirstRead(call: ServerCall, items: unknown): unknown {
  // A synchronous iterable never waits.
  if (!(Symbol.asyncIterator in Object(items))) return items;
  const iterator = iteratorOf(items);
  let isFirst = true;
  function next(): unknown {
    const step = iterator.next();
    if (isFirst) flush(call);
    isFirst = false;
    return step;
  }
  return { [Symbol.asyncIterator]: () => ({ next, return: iterator.return?.bind(iterator) }) };
}

function flush(call: ServerCall): void {
  // A forwarded stream waits for the headers of its backend.
  if (call.backendHeaders !== undefined) return call.incoming.beginSoon?.();
  try {
    call.sendMetadata();
  } catch (error) {
    // Without headers, nothing might ever end the waiting handler. The pump must first finish its current step.
    void Promise.resolve().then(() => call.cancel(reportUnsent(call, error)));
  }
}
