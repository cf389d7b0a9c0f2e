import type { InterceptorReply, InterceptorRequest, Method, Next } from "@pipit/core";
import { methodPath, runInterceptors, warningPerMethod } from "@pipit/core/internal";
import { interceptorsOf } from "./interceptor-metadata.ts";
import type { ServerCall } from "../server-call.ts";

const warning = /* @__PURE__ */ warningPerMethod();

/**
 * Lets interceptors start a handler only once, and reply only if that run succeeds, since a reply commits its writes.
 * They cannot start it after their answer either, since another attempt may hold the idempotency key by then.
 */
export async function interceptOnce(
  call: ServerCall,
  request: InterceptorRequest,
  next: Next,
): Promise<InterceptorReply> {
  const { method } = call;
  let first: Promise<InterceptorReply> | undefined;
  let hasSucceeded = false;
  let hasAnswered = false;
  const last: Next = (passed) => {
    if (first === undefined && !hasAnswered)
      return (first = next(passed).then((reply) => ((hasSucceeded = true), reply)));
    const text = explain(method, first === undefined ? "called next after its answer" : "called next twice");
    warning.emit(method, text);
    return Promise.resolve(first).then(() => Promise.reject(new TypeError(text)));
  };
  const reply = await runInterceptors(interceptorsOf(call), request, last, false).finally(() => (hasAnswered = true));
  if (first === undefined || hasSucceeded) return reply;
  const mistake =
    "replied before the handler had succeeded, so the reply waits for it, and its error replaces the reply";
  warning.emit(method, explain(method, mistake));
  await first;
  return reply;
}

function explain(method: Method, mistake: string): string {
  return (
    `An interceptor of ${methodPath(method)} ${mistake}. ` +
    'The writes of a once call must be saved whole, and only once. Skip the interceptor if method.idempotency is "once"'
  );
}
