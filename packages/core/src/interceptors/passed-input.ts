// Tested in:
// - packages/conformance/test/guarantees/intercepted-streams.ts
// - test/integration/client-and-server/interceptors.test.ts
import type { Items } from "../contract/contract.ts";
import { ignoreRejection } from "../errors/user-function.ts";
import {
  guardSource,
  isIterableSource,
  isSingleUseSource,
  iterateRequests,
  usedRequestsError,
} from "../streams/item-source.ts";
import { ScopedItems } from "../streams/scoped-items.ts";
import { keepScope } from "../system/async-scope.ts";
import { isThenable } from "../support/iteration.ts";
import type { Interceptor, InterceptorRequest } from "./interceptor.ts";

/**
 * Wraps the request stream that a call, or one of its interceptors, is given, on a client or a server.
 *
 * An interceptor may read a header from a single-use source, and pass the rest on. So such a source can be opened again,
 * until it has ended or been closed, or this or a later interceptor calls `next` a second time. After that, the handler
 * would take the rest for the complete stream.
 */
export class PassedInput extends ScopedItems {
  readonly #usedError: () => Error;
  #upstream: PassedInput | undefined;
  #iterator: AsyncIterator<unknown> | undefined;
  #hasItems = false;
  #isSpent = false;

  /** @param usedError creates the error for a single-use source that cannot be opened again */
  constructor(source: Items<unknown>, usedError: () => Error = usedRequestsError) {
    super(() => iterateRequests(source, usedError), keepScope(), { isSingleUse: isSingleUseSource(source) });
    this.#usedError = usedError;
    guardSource(source);
  }

  /** Wraps the stream that an interceptor passes on in place of this one, and that may read this one. */
  replaceWith(source: Items<unknown>): PassedInput {
    const replacement = new PassedInput(source, this.#usedError);
    replacement.#upstream = this;
    return replacement;
  }

  /** @throws the result of `usedError` if the source is single-use, and cannot be opened again */
  override [Symbol.asyncIterator](): AsyncIterator<unknown> {
    if (!this.isSingleUse) return (this.#iterator = super[Symbol.asyncIterator]());
    if (this.#iterator === undefined) return (this.#iterator = this.#observeEnd(super[Symbol.asyncIterator]()));
    if (this.#isSpent) throw this.#usedError();
    return this.#iterator;
  }

  /** Called when the interceptor that was given this stream calls `next` again. */
  onRepeated(): void {
    this.#isSpent = true;
    this.#upstream?.onRepeated();
  }

  /**
   * Closes the source if nothing has begun to read it. Otherwise its reader must close it. The concurrency limit or an
   * interceptor may end a call without reading the source, which may be a queue whose producer is blocked.
   */
  release(): void {
    try {
      if (this.#iterator === undefined) ignoreRejection(this[Symbol.asyncIterator]().return?.());
    } catch {
      // The call has ended already.
    }
  }

  #observeEnd(iterator: AsyncIterator<unknown>): AsyncIterator<unknown> {
    const onStep = (step: IteratorResult<unknown>): IteratorResult<unknown> => {
      // The reader validates the step. An empty source loses nothing by being read.
      if ((step as typeof step | undefined)?.done !== true) this.#hasItems = true;
      else this.#isSpent ||= this.#hasItems;
      return step;
    };
    const onError = (error: unknown): never => {
      this.#isSpent = true;
      throw error;
    };
    const next = (): unknown => {
      try {
        // The source may be synchronous.
        const step = iterator.next() as IteratorResult<unknown> | Promise<IteratorResult<unknown>>;
        return isThenable(step) ? Promise.resolve(step).then(onStep, onError) : onStep(step);
      } catch (error) {
        return onError(error);
      }
    };
    const close = (): unknown => {
      this.#isSpent = true;
      return iterator.return?.();
    };
    return { ...iterator, next, ...(iterator.return && { return: close }) } as AsyncIterator<unknown>;
  }
}

/** Wraps an interceptor of a call with a request stream, so that `next` passes on a {@link PassedInput}. */
export function passingInput(interceptor: Interceptor): Interceptor {
  return (request, next) => {
    const given = messagesOf(request);
    if (!(given instanceof PassedInput)) return interceptor(request, next);
    let hasCalledNext = false;
    return interceptor(request, (passed) => {
      if (hasCalledNext) given.onRepeated();
      hasCalledNext = true;
      const source = messagesOf(passed);
      if (source === given || !isIterableSource(source)) return next(passed);
      // The request's other members may be getters.
      const messages = { value: given.replaceWith(source), enumerable: true, writable: true };
      const members = { ...Object.getOwnPropertyDescriptors(passed), messages };
      return next(Object.create(Object.getPrototypeOf(passed) as object | null, members) as InterceptorRequest);
    });
  };
}

/** An untyped interceptor may pass anything to `next`. The end of the chain validates it. */
function messagesOf(request: InterceptorRequest | undefined): unknown {
  return request?.streaming === true ? request.messages : undefined;
}
