import { CodecError, type Reader } from "@pipit/codec";
import { type Code, type Handled, isCode, RpcError } from "@pipit/core";
import { decodeDetails, detailsOf, encodeDetails, type MessageFormat } from "@pipit/connection/internal";
import { parseHandled } from "@pipit/connection/unstable";
import { StructCodec } from "../codec/struct-codec.ts";
import type { MemberPlan, ScalarPlan, StructPlan } from "../match/plan.ts";
import { binary, compact, type Protocol } from "../protocol/protocol.ts";
import { WireType } from "../protocol/wire-type.ts";

/*
 * Undeclared errors are sent as a `TApplicationException`, with a message and a type. Pipit adds fields that other
 * peers skip: code, details, whether the handler ran, and when to retry. The same struct follows a declared error in
 * its result. So Pipit clients learn as much about a failure as over the native protocol.
 */

/** The id of the result field with Pipit's details about a declared error. */
const detailsId = 1001;

interface ApplicationError {
  readonly message?: string;
  readonly type?: number;
  readonly code?: string;
  /** Whether the server's handler ran: `yes`, `no` or `maybe`, or `refused` if the server rejected the call first. */
  readonly handled?: string;
  readonly retryAfterMs?: number;
  /** 1 if the server is about to close the connection, so that further calls should go elsewhere. */
  readonly draining?: number;
  /** The encoded {@link RpcError.details}. */
  readonly details?: Uint8Array | undefined;
  /** 1 if the handler failed because one of its nested calls did. */
  readonly nestedFailure?: number | undefined;
  /** 1 if a message exceeded a size limit. */
  readonly sizeLimit?: number | undefined;
}

const field = (id: number, name: keyof ApplicationError, value: ScalarPlan): MemberPlan => {
  return { id, name, value, absent: "undefined", isRequired: false };
};
const text: ScalarPlan = { kind: "scalar", wire: "string", type: "string" };
const number: ScalarPlan = { kind: "scalar", wire: "i32", type: "i32" };

const plan: StructPlan = {
  kind: "struct",
  name: "TApplicationException",
  form: "object",
  members: [
    field(1, "message", text),
    field(2, "type", number),
    field(1001, "code", text),
    field(1002, "handled", text),
    field(1003, "retryAfterMs", number),
    field(1004, "draining", number),
    field(1005, "details", { kind: "scalar", wire: "binary", type: "bytes" }),
    field(1006, "nestedFailure", number),
    field(1007, "sizeLimit", number),
  ],
};

/** The layout of a Thrift reply for decoding only the extra field in which Pipit servers send error details. */
const detailsPlan: StructPlan = {
  kind: "struct",
  name: "result",
  form: "value",
  members: [{ id: detailsId, name: "details", value: plan, absent: "undefined", isRequired: false }],
};

const formats = {
  binary: /* @__PURE__ */ new StructCodec(binary, plan),
  compact: /* @__PURE__ */ new StructCodec(compact, plan),
} as const;

const details = {
  binary: /* @__PURE__ */ new StructCodec(binary, detailsPlan),
  compact: /* @__PURE__ */ new StructCodec(compact, detailsPlan),
} as const;

/** Returns the codec for Thrift's `TApplicationException` struct in the given protocol. */
export function applicationErrorFormat({ name }: Protocol): MessageFormat {
  return formats[name];
}

/** Error codes by `TApplicationException` type: unknown, unknown method, invalid message type, and so on. */
const codes: readonly Code[] = [
  "unknown",
  "unimplemented",
  "internal",
  "internal",
  "internal",
  "internal",
  "internal",
  "invalid_argument",
  "internal",
  "internal",
  "unimplemented",
];

/** The `TApplicationException` type number UNKNOWN_METHOD: the server has no such function. */
const unknownMethod = 1;

/** Converts an error to the fields of a `TApplicationException`. */
export function toApplicationError(error: RpcError, isRefused: boolean): object {
  const { code, message, retryAfterMs } = error;
  const type = code === "unimplemented" ? unknownMethod : code === "invalid_argument" ? 7 : 6;
  const handled = isRefused ? "refused" : (parseHandled(error.handled) ?? "yes");
  const nestedFailure = error.raisedBy === "nested call" ? 1 : undefined;
  const fields: ApplicationError = {
    message,
    type,
    code,
    handled,
    nestedFailure,
    sizeLimit: error.raisedBy === "size limit" ? 1 : undefined,
    details: encodeDetails(detailsOf(error)),
  };
  return retryAfterMs === undefined
    ? fields
    : { ...fields, retryAfterMs: Math.min(Math.ceil(retryAfterMs), 2 ** 31 - 1) };
}

/** Returns a reply codec that writes a declared exception with `format`, plus a field with Pipit's error details. */
export function declaredErrorFormat(protocol: Protocol, format: MessageFormat, error: RpcError): MessageFormat {
  return {
    encodeTo(writer, data) {
      format.encodeTo(writer, data);
      writer.pos--; // the end of the struct
      const out = protocol.output(writer);
      out.field(detailsId, WireType.struct);
      applicationErrorFormat(protocol).encodeTo(writer, toApplicationError(error, false));
      out.i8(WireType.stop);
    },
    decodeFrom: (reader) => format.decodeFrom(reader),
  };
}

/** Reads the details of a declared error from a result; undefined if the server is not Pipit. */
export function readDetails({ name }: Protocol, reader: Reader): ServerFailure | undefined {
  const fields = details[name].decodeFrom(reader) as ApplicationError | undefined;
  return fields === undefined ? undefined : toFailure(fields);
}

/** The failure of a call, as the server reported it. */
export interface ServerFailure {
  readonly error: RpcError;
  readonly handled: Handled;
  readonly isRefused: boolean;
  /** Whether the server is about to close the connection. */
  readonly isDraining?: boolean;
}

/** Reads a `TApplicationException`. `calledAs` is the function's name as the request had it. */
export function readApplicationError(protocol: Protocol, reader: Reader, calledAs: Uint8Array): ServerFailure {
  let fields: ApplicationError;
  try {
    fields = applicationErrorFormat(protocol).decodeFrom(reader) as ApplicationError;
  } catch (error) {
    if (!(error instanceof CodecError)) throw error;
    const text = `Cannot decode the server's TApplicationException: ${error.message}`;
    return { error: new RpcError("internal", text, { cause: error }), handled: "maybe", isRefused: false };
  }
  // Handlers can throw any type, or pass on a nested call's. Only the name in the message distinguishes the cases.
  const isUnknown = fields.type === unknownMethod && fields.handled === undefined;
  const isRefused = isUnknown && !namesAnotherFunction(fields.message ?? "", new TextDecoder().decode(calledAs));
  return toFailure(isRefused ? { ...fields, handled: "refused" } : fields);
}

function toFailure(fields: ApplicationError): ServerFailure {
  const { type = 0, retryAfterMs } = fields;
  const code = isCode(fields.code) ? fields.code : (codes[type] ?? "unknown");
  // Other servers omit the message for an unknown method, or for an exception without text.
  const message = fields.message || `The server threw a TApplicationException of type ${type}`;
  const nested = fields.nestedFailure === 1 ? "nested call" : undefined;
  const error = new RpcError(code, message, {
    details: decodeDetails(fields.details),
    serverMessage: fields.message ?? "",
    retryAfterMs,
    raisedBy: fields.sizeLimit === 1 ? "size limit" : nested,
  });
  const { handled } = fields;
  if (handled === "refused") return { error, handled: "no", isRefused: true, isDraining: fields.draining === 1 };
  if (handled === "yes" || handled === "no" || handled === "maybe") return { error, handled, isRefused: false };
  return { error, handled: "maybe", isRefused: false };
}

/**
 * Finds the function name in an UNKNOWN_METHOD message: `Unknown function pay` (Python, Go, Node), `Invalid method
 * name: 'pay'` (Java, C++), `Function pay not implemented.` (PHP) and `No function Bank:pay here` (Pipit).
 */
const named = /\b(?:function|method)(?: name)?\b[:= ]{1,3}(["'`]?)(\w+(?:[.:/]\w+)*)/gi;

/** Matches ordinary words that follow "method" in an error, as in "Method not found". Unquoted, they are not names. */
const prose = /^(?:not|is|was|does|has|name|unknown|unimplemented|found|called|here|in|on|for|of|with)$/i;

/** How much of an error message is searched for a function name, which comes early. The rest may be a stack trace. */
const maxScannedChars = 1024;

/**
 * Whether the message of an UNKNOWN_METHOD exception names a function other than the one that was called. A handler
 * has then run, and passed on the exception of a nested call.
 *
 * @param calledAs the name in the request: `pay`, or `Bank:pay` for a multiplexed service
 */
function namesAnotherFunction(message: string, calledAs: string): boolean {
  const own = calledAs.slice(calledAs.indexOf(":") + 1);
  for (const [, quote, name = ""] of message.slice(0, maxScannedChars).matchAll(named)) {
    const isOwn = name === calledAs || name === own || name.endsWith(`.${own}`);
    if (!isOwn && (quote !== "" || !prose.test(name))) return true;
  }
  return false;
}
