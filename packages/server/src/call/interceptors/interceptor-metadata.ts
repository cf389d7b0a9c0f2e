// Tested in packages/conformance/test/guarantees/interceptor-metadata.test.ts.
import { type Interceptor, type InterceptorReply, Metadata } from "@pipit/core";
import { isSealed } from "@pipit/core/internal";
import { addMetadata, CallMetadata, filterMetadata, setCookie } from "../metadata/response-metadata.ts";
import type { ServerCall } from "../server-call.ts";

/**
 * Moves the headers and trailers of an interceptor's reply into those of the call. They replace the call's if
 * `next` has given the interceptor a reply, and are added otherwise. Those of another call, as in a cached reply, are
 * ignored, because they may hold another user's cookie. A copy of those loses that call's cookies.
 */
export function adoptMetadata(call: ServerCall, reply: InterceptorReply, hasNextReplied: boolean): void {
  if (!call.open) return;
  const merge = hasNextReplied ? replaceMetadata : addMetadata;
  if (isNew(reply.metadata)) merge(call.replyMetadata, withoutOtherCookies(call, reply.metadata));
  if (isNew(reply.trailers)) merge(call.trailers, withoutOtherCookies(call, reply.trailers));
}

/**
 * The server's interceptors, wrapped so that each returns the call's own headers and trailers. An outer interceptor then
 * never reads, changes or caches any others.
 */
export function interceptorsOf(call: ServerCall): readonly Interceptor[] {
  return call.core.interceptors.map(
    (interceptor): Interceptor =>
      (request, next) => {
        let fromNext: Promise<InterceptorReply> | undefined;
        let hasNextReplied = false;
        const noteReply = (reply: InterceptorReply): InterceptorReply => {
          hasNextReplied = true;
          return reply;
        };
        const result = interceptor(request, (passed) => {
          fromNext = next(passed).then(noteReply);
          // The chain awaits a `once` handler itself, and reports its error.
          if (call.method.idempotency === "once") fromNext.catch(() => undefined);
          return fromNext;
        });
        if (fromNext !== undefined && result === fromNext) return fromNext;
        return Promise.resolve(result).then((reply) => withOwnMetadata(call, reply, hasNextReplied));
      },
  );
}

function withOwnMetadata(call: ServerCall, reply: InterceptorReply, hasNextReplied: boolean): InterceptorReply {
  // An untyped interceptor may return anything. The end of the chain rejects it.
  if (typeof reply !== "object" || reply === null) return reply;
  const { replyMetadata: metadata, trailers } = call;
  if (reply.metadata === metadata && reply.trailers === trailers) return reply;
  adoptMetadata(call, reply, hasNextReplied);
  // The reply may be shared, and its stream may be a getter.
  return Object.create(Object.getPrototypeOf(reply) as object | null, {
    ...Object.getOwnPropertyDescriptors(reply),
    metadata: { value: metadata, enumerable: true, writable: true },
    trailers: { value: trailers, enumerable: true, writable: true },
  }) as InterceptorReply;
}

function isNew(given: Metadata | undefined): boolean {
  return given !== undefined && !(given instanceof CallMetadata);
}

/** Returns a copy of `given`, without the cookies that it has copied from another call. */
function withoutOtherCookies(call: ServerCall, given: Metadata): Metadata {
  const copy = new Metadata(given);
  const { original } = copy;
  if (!(original instanceof CallMetadata) || original === call.replyMetadata || original === call.trailers) return copy;
  return filterMetadata(copy, (name, value) => name !== setCookie || !original.hasSetCookie(value));
}

function replaceMetadata(own: Metadata, given: Metadata): void {
  // Headers that were sent cannot be taken back.
  if (!isSealed(own)) for (const [name] of new Metadata(own)) own.delete(name);
  own.setAll(given);
}
