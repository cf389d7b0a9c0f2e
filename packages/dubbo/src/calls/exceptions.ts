import { CodecError, type Writer } from "@pipit/codec";
import { type Code, type Handled, isCode, RpcError } from "@pipit/core";
import { ClassDefinition, HessianWriter } from "../hessian/hessian-writer.ts";
import { JavaClass, JavaObject } from "../hessian/java-values.ts";
import { throwableFields, writeThrowable } from "../hessian/throwable.ts";
import type { ReplyFacts } from "./attachments.ts";
import type { ErrorType, MethodTypes } from "./method-types.ts";

/** Dubbo's exception for all that has no exception of its own. */
const rpcException = "org.apache.dubbo.rpc.RpcException";
/** The same with its name in Dubbo 2.6 and before. */
const oldRpcException = "com.alibaba.dubbo.rpc.RpcException";

/** Why a provider in Java throws that one for a generic call of a method that it does not have. */
const noSuchMethod = "java.lang.NoSuchMethodException";

/** Codes of `RpcException`. */
const numbers: Partial<Record<Code, number>> = {
  deadline_exceeded: 2,
  permission_denied: 4,
  invalid_argument: 5,
  resource_exhausted: 7,
  unimplemented: 11,
  unauthenticated: 13,
};

const codes: Readonly<Record<number, Code>> = {
  1: "unavailable",
  2: "deadline_exceeded",
  4: "permission_denied",
  5: "invalid_argument",
  6: "unavailable",
  7: "resource_exhausted",
  8: "deadline_exceeded",
  11: "unimplemented",
  12: "invalid_argument",
  13: "unauthenticated",
};

/**
 * Writes an error as Java throws it: a declared one as the exception that the contract names, others as `RpcException`. Java ignores the
 * fields `error`, `status` and `data`, which are there for declared errors without a class.
 *
 * @throws RpcError `internal` when the data do not fit the contract
 */
export function writeException(out: Writer, { errors }: MethodTypes, error: RpcError): void {
  const declared = error.error === undefined ? undefined : errors.get(error.error);
  if (declared === undefined) return writeRpcException(out, error);
  try {
    if (declared.className === undefined) writeRpcException(out, error, (to) => declared.type.write(to, error.data));
    else declared.type.writeException(new HessianWriter(out), error.data, error.message);
  } catch (thrown) {
    if (!(thrown instanceof CodecError)) throw thrown;
    throw new RpcError("internal", thrown.message, { cause: thrown });
  }
}

const rpcExceptionClass = /* @__PURE__ */ new ClassDefinition(rpcException, [...throwableFields, "code"]);
const withErrorClass = /* @__PURE__ */ new ClassDefinition(rpcException, [
  ...throwableFields,
  "code",
  "error",
  "status",
  "data",
]);

function writeRpcException(
  out: Writer,
  { code, message, error }: RpcError,
  writeData?: (to: HessianWriter) => void,
): void {
  const to = new HessianWriter(out);
  to.object(writeData === undefined ? rpcExceptionClass : withErrorClass);
  writeThrowable(to, message);
  to.int(numbers[code] ?? 0);
  if (writeData === undefined) return;
  to.text(error as string);
  to.text(code);
  writeData(to);
}

/** Whether a value that came in place of a reply is an exception. */
export function isException(sent: unknown): boolean {
  return sent instanceof JavaObject && throwableFields.every((field) => sent.type.fields.includes(field));
}

/** The error for an exception that came as the result of a call. */
export function toRpcError(sent: unknown, facts: ReplyFacts, types: MethodTypes, messageBytes: number): RpcError {
  const { trailers: metadata, retryAfterMs, code, handled = "yes" } = facts;
  const exception = describe(sent);
  const cause = causeOf(sent);
  const options = { metadata, retryAfterMs, handled: facts.isRefused ? ("no" as Handled) : handled, cause };
  const found = findDeclared(types, facts.error ?? exception.error, exception.className);
  if (found !== undefined) {
    const [name, { type, className }] = found;
    try {
      const data = type.convert(className === undefined ? (sent as JavaObject).get("data") : sent, messageBytes);
      const known = [code, exception.status, "failed_precondition"].find(isCode) as Code;
      return new RpcError(known, exception.message, { ...options, error: name, data });
    } catch {
      // An error that cannot be read in full arrives as one that is not declared.
    }
  }
  if (isCode(code)) return new RpcError(code, exception.message, options);
  if (exception.className === rpcException || exception.className === oldRpcException) {
    if (exception.causeClass === noSuchMethod) {
      // A handler that passes on the exception of a nested generic call throws the same.
      return new RpcError("unimplemented", exception.message, { ...options, handled: "maybe" });
    }
    return new RpcError(codes[exception.number] ?? "unknown", exception.message, options);
  }
  const advice = found === undefined || !exception.isDescribed ? "" : withoutFields;
  return new RpcError("unknown", `${exception.className}: ${exception.message}${advice}`, options);
}

/** For a declared error. */
const withoutFields = "; it arrives with its fields if dubbo({ overloads }) has the types of the method's parameters";

function findDeclared(
  { errors }: MethodTypes,
  name: string | undefined,
  className: string,
): [string, ErrorType] | undefined {
  if (name !== undefined) {
    const type = errors.get(name);
    return type === undefined ? undefined : [name, type];
  }
  return [...errors].find(([, type]) => type.className === className);
}

interface Exception {
  readonly className: string;
  readonly message: string;
  readonly number: number;
  /** Name of a declared error without a class. */
  readonly error: string | undefined;
  /** The code of such an error. */
  readonly status: unknown;
  readonly causeClass: string | undefined;
  /** Only its class and message have come. */
  readonly isDescribed: boolean;
}

/** More exceptions inside each other are left out. */
const maxCauses = 8;

/** The exceptions that an exception has as its reason, each as an error with its class and message. */
function causeOf(sent: unknown, depth = 0): Error | undefined {
  const cause = sent instanceof JavaObject ? sent.get("cause") : undefined;
  // In Java, an exception without a reason is its own.
  if (!(cause instanceof JavaObject) || cause === sent || depth === maxCauses) return undefined;
  const { className, message } = describe(cause);
  const deeper = causeOf(cause, depth + 1);
  const error = new Error(`${className}: ${message}`, deeper === undefined ? undefined : { cause: deeper });
  error.stack = error.message; // ours would tell nothing
  return error;
}

const noException = /* @__PURE__ */ new JavaObject(/* @__PURE__ */ new JavaClass("Exception", ["detailMessage"]), [
  "The server sent no exception",
]);

/**
 * The message of an exception without its stack trace. Java's providers throw a `RuntimeException` in place of one that the consumer may not know, with
 * its class and message, twice, and its stack trace as the message.
 */
function withoutStack(message: string): string {
  const end = message.search(/\r?\n\tat /);
  if (end < 0) return message;
  const text = message.slice(0, end);
  const first = text.slice(0, text.length / 2).trimEnd();
  return text.endsWith(`\n${first}`) ? first : text;
}

/** Answers to generic calls have the exception's class and message inside a `GenericException`. */
function describe(sent: unknown): Exception {
  const object = sent instanceof JavaObject ? sent : noException;
  const cause = object.get("cause");
  const className = object.get("exceptionClass") ?? object.type.name;
  const message = object.get("exceptionMessage") ?? object.get("detailMessage");
  const number = object.get("code");
  const error = object.get("error");
  return {
    className: typeof className === "string" ? className : object.type.name,
    message: typeof message === "string" ? withoutStack(message) : "no message",
    number: typeof number === "number" ? number : 0,
    error: object.type.name === rpcException && typeof error === "string" ? error : undefined,
    status: object.get("status"),
    causeClass: cause instanceof JavaObject ? cause.type.name : undefined,
    isDescribed: typeof object.get("exceptionClass") === "string",
  };
}
