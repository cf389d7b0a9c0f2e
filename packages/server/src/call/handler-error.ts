import { isRpcError, type Method, type Peer, RpcError } from "@pipit/core";
import { isFromCall, isPrintableError, printWarning, messageOf, untraced } from "@pipit/core/internal";

/** What `onError` of the server gets with the error. */
export interface HandlerFailure {
  readonly method: Method;
  /** Is also in the error message that the caller gets, so that the two can be matched. */
  readonly id: string;
  readonly peer: Peer;
}

/** The error that the caller gets, and whether the handler threw by mistake. */
export interface HandlerErrorVerdict {
  readonly reply: RpcError;
  readonly unexpected: boolean;
}

/**
 * Decides what the caller is told about an error that a handler threw. An `RpcError` made by the handler is sent as it is. Anything else is
 * a bug: the caller gets `internal` and an id, but neither message nor stack, which may be confidential.
 *
 * An `RpcError` of a nested call (it has that call's record) keeps its code, since the caller can act on it. Its message names internal
 * addresses, so it is only logged.
 */
export function judgeHandlerError(
  thrown: unknown,
  createId: () => string,
): HandlerErrorVerdict & { readonly id: string } {
  if (isRpcError(thrown) && thrown.record === undefined) {
    // A copy by `RpcError.with` has the `handled` of the nested call, which says nothing about this one.
    const reply = isFromCall(thrown) ? RpcError.with(thrown, thrown.message, { handled: "yes" }) : thrown;
    return { reply, unexpected: false, id: "" };
  }
  const id = createId();
  if (isRpcError(thrown)) {
    const text = `A call made for this one failed: ${thrown.service}/${thrown.method} with ${thrown.code}, id ${id}`;
    return { reply: new RpcError(thrown.code, text), unexpected: true, id };
  }
  return { reply: new RpcError("internal", `The handler failed, id ${id}`), unexpected: true, id };
}

/** The same error, for a call that ends with it before an interceptor or handler ran. */
export function unrun(error: RpcError): RpcError {
  return untraced(() => RpcError.with(error, error.message, { handled: "no" }));
}

/** The error to report when the data of a declared one do not encode, which is a bug in the handler. */
export function unsendable({ error }: RpcError, cause: unknown): Error {
  return new Error(`Data of the declared error "${error}" do not encode: ${messageOf(cause)}`, { cause });
}

/** The default `onError`: prints a line with method and id, and the stack, to stderr. */
export function printHandlerError(error: unknown, method: string, id: string): void {
  const stack = (isPrintableError(error) ? error.stack : undefined) ?? messageOf(error);
  const text = `Handler of ${method} failed, id ${id}\n${stack}\n`;
  if (globalThis.process?.stderr === undefined) printWarning(text);
  else process.stderr.write(text);
}
