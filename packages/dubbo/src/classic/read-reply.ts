import { toCodecError } from "@pipit/codec/internal";
import { type Code, type Handled, RpcError } from "@pipit/core";
import { beginDecoding, endDecoding, tooLargeError } from "@pipit/core/internal";
import { readReplyAttachments, type ReplyAttachments, toAttachments } from "../calls/attachments.ts";
import { toRpcError } from "../calls/exceptions.ts";
import type { MethodTypes } from "../calls/method-types.ts";
import { HessianReader } from "../hessian/hessian-reader.ts";
import { type Frame, Status } from "./frames.ts";
import { hasSizeLimitMark, readText, unsupportedSerialization } from "./read-text.ts";

/** The first value of a Dubbo response body, which says what kind of result follows. Add 3 if it has attachments. */
export const Result = { exception: 0, value: 1, null: 2 } as const;
export const withAttachments = 3;

/** A decoded response: either a reply or an error. */
export type ReadReply = Pick<ReplyAttachments, "metadata" | "trailers" | "retriesUsed" | "isRefused"> &
  ({ readonly reply: unknown; readonly error?: undefined } | { readonly error: RpcError });

const noFacts = { metadata: undefined, trailers: undefined, retriesUsed: 0, isRefused: false };

/** Decodes a response. A malformed response is returned as an error. */
export function readReply(frame: Frame, types: MethodTypes, maxMetadataBytes?: number): ReadReply {
  const { bytes, start, end, status } = frame;
  const unsupported = unsupportedSerialization(frame);
  if (status !== Status.ok) {
    return failure(
      status,
      readText(frame) || `Dubbo status ${status}. ${unsupported ?? "The provider sent no message"}`,
      status === Status.poolExhausted && hasSizeLimitMark(frame) ? "size limit" : undefined,
    );
  }
  if (unsupported !== undefined)
    return { ...noFacts, error: new RpcError("internal", unsupported, { handled: "yes" }) };
  const from = new HessianReader(bytes, start, end, types.isLossless);
  const outer = beginDecoding();
  try {
    return readResult(from, types, end - start, maxMetadataBytes);
  } catch (thrown) {
    const tooLarge =
      thrown instanceof RpcError && thrown.code === "resource_exhausted" ? thrown : tooLargeError("Reply");
    if (tooLarge !== undefined) return { ...noFacts, error: tooLarge };
    const error = thrown instanceof RpcError ? thrown : toCodecError(thrown, from.pos - start);
    const text = error instanceof RpcError ? error.message : `The response is malformed: ${error.message}`;
    return { ...noFacts, error: new RpcError("internal", text, { handled: "yes", cause: error }) };
  } finally {
    endDecoding(outer);
  }
}

function readResult(
  from: HessianReader,
  types: MethodTypes,
  messageBytes: number,
  maxMetadataBytes?: number,
): ReadReply {
  const kind = from.read() as number;
  const result = kind % withAttachments;
  const value = result === Result.null ? null : from.read();
  const facts = readReplyAttachments(
    toAttachments(kind >= withAttachments && !from.isAtEnd ? from.read() : undefined),
    maxMetadataBytes,
    result === Result.exception,
  );
  if (result === Result.exception) return { ...facts, error: toRpcError(value, facts, types, messageBytes) };
  // Not a spread, which with further properties would take a fifteenth of the call's time.
  const { metadata, trailers, retriesUsed, isRefused } = facts;
  return { metadata, trailers, retriesUsed, isRefused, error: undefined, reply: types.toReply(value, messageBytes) };
}

/** Maps a Dubbo error status to an error code and whether the handler ran. Only the framework sets these statuses. */
const codes: Readonly<Record<number, readonly [code: Code, handled: Handled]>> = {
  [Status.serializationError]: ["resource_exhausted", "yes"], // only sent for a reply that is too long
  [Status.clientTimeout]: ["deadline_exceeded", "maybe"],
  [Status.serverTimeout]: ["deadline_exceeded", "maybe"],
  [Status.badRequest]: ["invalid_argument", "no"],
  [Status.badResponse]: ["internal", "yes"],
  [Status.serviceNotFound]: ["unimplemented", "no"],
  [Status.serverError]: ["unavailable", "maybe"],
  [Status.poolExhausted]: ["resource_exhausted", "no"],
};

/**
 * The exception that Java sends as `serviceError` for an unknown service, for example during shutdown. Any other
 * `RemotingException` may come from a nested call of a filter or a gateway.
 */
const noService = /^(?:org\.apache|com\.alibaba)\.dubbo\.remoting\.RemotingException: Not found exported service: /;

function failure(status: number, text: string, raisedBy: "size limit" | undefined): ReadReply {
  const isMissing = status === Status.serviceError && noService.test(text);
  const [code, handled] = codes[isMissing ? Status.serviceNotFound : status] ?? ["unknown", "maybe"];
  // Java sends the whole stack trace.
  const [first = ""] = text.split("\n", 1);
  // For each of these causes, Java reports only that it cannot decode the request.
  const advice = "; check that the provider has this interface and version, and a method with these parameters";
  const message = status === Status.badRequest ? first + advice : first;
  const error = new RpcError(code, message, { handled, serverMessage: text, raisedBy });
  return { ...noFacts, error, isRefused: handled === "no" };
}
