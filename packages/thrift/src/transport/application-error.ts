import { CodecError, type Reader } from "@pipit/codec";
import { type Code, type Handled, isCode, RpcError } from "@pipit/core";
import type { MessageFormat } from "@pipit/connection/unstable";
import { StructCodec } from "../codec/struct-codec.ts";
import type { MemberPlan, ScalarPlan, StructPlan } from "../match/plan.ts";
import { binary, compact, type Protocol } from "../protocol/protocol.ts";
import { WireType } from "../protocol/wire-type.ts";
import { namesAnotherFunction } from "./unknown-method.ts";

/*
 * How calls fail that end in no declared error: by a `TApplicationException`, with a message and a type. Ours has more fields, which other
 * peers skip: the code, whether the handler ran, and when to try again. The same struct follows a declared error in its result. So our own
 * clients learn as much of a failure as over Pipit's own protocol.
 */

/** The field of a result that tells more of a declared error. */
const detailsId = 1001;

interface ApplicationError {
  readonly message?: string;
  readonly type?: number;
  readonly code?: string;
  /** A {@link Handled}, or `refused`. */
  readonly handled?: string;
  readonly retryAfterMs?: number;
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
  ],
};

/** A result in which only the details are read. */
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

/** The struct of a `TApplicationException`. */
export function applicationErrorFormat({ name }: Protocol): MessageFormat {
  return formats[name];
}

/** The codes for the types that others send: unknown, unknown method, invalid message type, wrong method name, and so on. */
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

/** The type UNKNOWN_METHOD. */
const unknownMethod = 1;

/** The struct for the error of a call. */
export function toApplicationError(error: RpcError, isRefused: boolean): object {
  const { code, message, retryAfterMs } = error;
  const type = code === "unimplemented" ? unknownMethod : code === "invalid_argument" ? 7 : 6;
  const fields: ApplicationError = { message, type, code, handled: isRefused ? "refused" : (error.handled ?? "yes") };
  return retryAfterMs === undefined
    ? fields
    : { ...fields, retryAfterMs: Math.min(Math.ceil(retryAfterMs), 2 ** 31 - 1) };
}

/** The result for a declared error: `format` writes the error, and the details follow. */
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

/** Reads what a result tells of its declared error; undefined if the server is not one of ours. */
export function readDetails({ name }: Protocol, reader: Reader): ServerFailure | undefined {
  const fields = details[name].decodeFrom(reader) as ApplicationError | undefined;
  return fields === undefined ? undefined : toFailure(fields);
}

/** How a call failed, as the server tells it. */
export interface ServerFailure {
  readonly error: RpcError;
  readonly handled: Handled;
  readonly isRefused: boolean;
}

/** Reads a `TApplicationException`. `calledAs` is the function's name as the request had it. */
export function readApplicationError(protocol: Protocol, reader: Reader, calledAs: Uint8Array): ServerFailure {
  let fields: ApplicationError;
  try {
    fields = applicationErrorFormat(protocol).decodeFrom(reader) as ApplicationError;
  } catch (error) {
    if (!(error instanceof CodecError)) throw error;
    const text = `The server's error cannot be read: ${error.message}`;
    return { error: new RpcError("internal", text, { cause: error }), handled: "maybe", isRefused: false };
  }
  // Handlers throw every type too, or pass on that of a nested call. Only the name in the message tells them apart.
  const isUnknown = fields.type === unknownMethod && fields.handled === undefined;
  const isRefused = isUnknown && !namesAnotherFunction(fields.message ?? "", new TextDecoder().decode(calledAs));
  return toFailure(isRefused ? { ...fields, handled: "refused" } : fields);
}

function toFailure(fields: ApplicationError): ServerFailure {
  const { type = 0, retryAfterMs } = fields;
  const code = isCode(fields.code) ? fields.code : (codes[type] ?? "unknown");
  // Others leave out the message of an unknown method, or of an exception without text.
  const message = fields.message || `The server answered with an error of the type ${type}`;
  const error = new RpcError(code, message, { retryAfterMs });
  const { handled } = fields;
  if (handled === "refused") return { error, handled: "no", isRefused: true };
  if (handled === "yes" || handled === "no" || handled === "maybe") return { error, handled, isRefused: false };
  return { error, handled: "maybe", isRefused: false };
}
