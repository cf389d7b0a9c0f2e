import { isCodecError } from "@pipit/codec";
import { isRpcError, RpcError } from "@pipit/core";
import { withErrorId } from "@pipit/core/internal";
import { type FileScope, refusedFiles, withFileScope } from "@pipit/codec/internal";
import { withEnumRemedy } from "../errors/enum-remedy.ts";
import { replyToSend } from "../validate-reply.ts";
import type { ServerCall } from "../server-call.ts";
import { readReplyFiles, UnreadableFileError } from "./reply-files.ts";

/* The `end…` functions end a call for its caller, and then free its concurrency slot. */

/**
 * Ends a call with its single reply, or a one-way call without a reply.
 *
 * @param isStripped whether `value` is a result of {@link replyToSend} from this same turn, so that it needs no second check
 */
export function endWithReply(call: ServerCall, value: unknown, isStripped = false): void {
  const refusedBefore = refusedFiles();
  let reply: unknown;
  try {
    if (call.method.kind === "oneway") call.end();
    else if (call.open) call.reply((reply = isStripped ? value : replyToSend(call, value)));
  } catch (error) {
    const hasFiles = reply !== undefined && refusedFiles() > refusedBefore;
    if (hasFiles && call.method.kind === "unary") return endAfterReading(call, reply);
    failUnsent(call, error);
  }
  call.release();
}

function endAfterReading(call: ServerCall, reply: unknown): void {
  const fail = (error: unknown): void => {
    failUnsent(call, error);
    call.release();
  };
  readReplyFiles(call, reply, (files) => endWithFiles(call, reply, files), fail);
}

/**
 * Ends a unary call with a reply whose files are read. The program may have added fields to the reply meanwhile, so it
 * is stripped again.
 */
export function endWithFiles(call: ServerCall, value: unknown, files: FileScope): void {
  try {
    if (call.open) withFileScope(files, (reply) => call.reply(reply), replyToSend(call, value));
  } catch (error) {
    failUnsent(call, error);
  }
  call.release();
}

/** Ends a stream of replies after its last item. */
export function endStream(call: ServerCall): void {
  try {
    call.end();
  } catch (error) {
    failUnsent(call, error);
  }
  call.release();
}

export function endWith(call: ServerCall, error: RpcError): void {
  call.fail(error);
  call.release();
}

/** Fails a call with the error that its handler threw. Reports unexpected errors to `onError`. */
export function endWithThrown(call: ServerCall, thrown: unknown): void {
  endWith(call, call.core.toCallerError(call, thrown));
}

/** Fails a call whose reply, item or trailers cannot be encoded. That is a handler bug, so `onError` gets it too. */
export function failUnsent(call: ServerCall, error: unknown): void {
  const unsent = reportUnsent(call, error);
  // The transport reports that nothing was sent, but the handler has run, so the client must not retry.
  call.fail(RpcError.with(unsent, unsent.message, { handled: "yes" }));
}

/**
 * Reports a reply that cannot be sent to `onError`. Returns the error for the caller, without the message of a codec
 * or validator, which may quote the reply.
 */
export function reportUnsent(call: ServerCall, error: unknown): RpcError {
  const id = call.core.createId();
  call.core.reportError(call, call.method.idl?.format === "java" ? withEnumRemedy(error) : withTextRemedy(error), id);
  // These name only a size limit, or metadata that the protocol cannot carry.
  if (isRpcError(error) && (error.code === "resource_exhausted" || error.cause === undefined)) return error;
  const problem = error instanceof UnreadableFileError ? error.message : "Reply failed validation";
  return new RpcError("internal", withErrorId(problem, id));
}

/** Adds the remedy for an object in a codec's `string`, such as a `Decimal`. Returns any other error unchanged. */
function withTextRemedy(error: unknown): unknown {
  const cause = isRpcError(error) ? error.cause : error;
  if (!isCodecError(cause) || cause.needsText !== true) return error;
  return new TypeError(`${cause.message}. Convert a Decimal or an ObjectId with toString() in the handler`, { cause });
}
