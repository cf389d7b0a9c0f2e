import type { Reader } from "@pipit/codec";
import { toCodecError } from "@pipit/codec/internal";
import type { MessageFormat } from "@pipit/connection/internal";
import type { Method, RpcError } from "@pipit/core";
import { streamsInput } from "@pipit/core/internal";
import { readReplyAttachments } from "../calls/attachments.ts";
import type { DubboContext } from "../calls/dubbo-context.ts";
import { isException, toRpcError, writeException } from "../calls/exceptions.ts";
import { assertArguments } from "../calls/find-method.ts";
import type { MethodTypes } from "../calls/method-types.ts";
import { descriptorOf, genericTypes } from "../calls/signatures.ts";
import { HessianReader } from "../hessian/hessian-reader.ts";
import { HessianWriter } from "../hessian/hessian-writer.ts";
import { encodeText, readWrapper, type Span, writeField, writeSerialization, writeTextField } from "./wrappers.ts";

/** A parsed request, before its contract method is known. */
export interface JavaRequest {
  readonly given: readonly unknown[];
  readonly types: readonly string[];
  readonly messageBytes: number;
}

/** A parsed Triple request from which the server has determined the contract method to call. */
export interface FoundRequest extends Omit<JavaRequest, "given"> {
  /** The call's parsed Java arguments, or a function that parses them again if they were dropped to save memory. */
  readonly given: readonly unknown[] | (() => readonly unknown[]);
  /** The still encoded request, kept only if the call has an idempotency key; otherwise empty. */
  readonly bytes: Uint8Array;
  readonly isGeneric: boolean;
}

/** An exception to be sent in place of a reply. */
export class Thrown {
  readonly error: RpcError;

  constructor(error: RpcError) {
    this.error = error;
  }
}

/** A reply paired with its method's types, for calls such as `$invoke` whose path does not identify the method. */
export class TypedReply {
  readonly types: MethodTypes;
  readonly reply: unknown;

  constructor(types: MethodTypes, reply: unknown) {
    this.types = types;
    this.reply = reply;
  }
}

/** Decodes the Java values in Triple's Protobuf wrapper message. Each is separate Hessian2. @throws CodecError */
function readValues(reader: Reader, isLossless: boolean): JavaRequest {
  const { bytes, pos, end } = reader;
  try {
    const { values, types } = readWrapper(bytes, pos, end);
    const given = values.map((span: Span) => new HessianReader(bytes, span.start, span.end, isLossless).read());
    return { given, types, messageBytes: end - pos };
  } catch (error) {
    throw toCodecError(error);
  } finally {
    reader.pos = end;
  }
}

function onlyDecodes(): never {
  throw new TypeError("Internal error: tried to encode a Triple message with a codec that can only decode");
}

/** Decode-only format for Triple requests whose path does not identify the method, such as `$invoke` calls. */
export function javaRequests(isLossless: boolean): MessageFormat {
  return { encodeTo: onlyDecodes, decodeFrom: (reader) => readValues(reader, isLossless) };
}

/** The request format of a method. */
export function requestFormat(context: DubboContext, method: Method): MessageFormat {
  const types = context.typesOf(method);
  const signature = context.signatures.of(method);
  const { isGeneric } = types;
  const typeNames = (isGeneric ? genericTypes : (signature.types ?? [])).map((type) => encodeText(classNameOf(type)));
  return {
    encodeTo(out, request) {
      const to = new HessianWriter(out);
      const add = (write: () => void): void => {
        to.startAnew();
        writeField(out, 2, write);
      };
      writeSerialization(out);
      if (isGeneric) {
        add(() => to.text(signature.name));
        add(() => to.null());
        add(() => {
          to.list(types.argumentCount, "[object");
          types.writeArguments(to, request);
        });
      } else types.writeArguments(to, request, add);
      for (const name of typeNames) writeTextField(out, 3, name);
    },
    decodeFrom(reader) {
      const { given, types: sent, messageBytes } = readValues(reader, types.isLossless);
      // The types of a stream's items do not select a method.
      if (!streamsInput(method)) assertArguments(context, method, sent, given);
      return types.toRequest(given, messageBytes);
    },
  };
}

/** The result of `Class.getName` for a type: `int`, `java.lang.String`, or `[Ljava.lang.String;` for an array. */
function classNameOf(type: string): string {
  return type.endsWith("[]") ? descriptorOf([type]).replaceAll("/", ".") : type;
}

/** Creates the codec for a Triple method's responses, each of which holds either a Java value or a Java exception. */
export function responseFormat(types: MethodTypes | undefined, isStream = false): MessageFormat {
  return {
    encodeTo(out, value) {
      const typed = value instanceof TypedReply ? value : undefined;
      const own = typed?.types ?? types;
      if (own === undefined) throw new TypeError("Internal error: a Triple reply was encoded before its request");
      const reply = typed === undefined ? value : typed.reply;
      writeSerialization(out);
      writeField(out, 2, () => {
        if (reply instanceof Thrown) writeException(out, own, reply.error);
        else if (own.isVoid || reply === null) new HessianWriter(out).null();
        else own.writeReply(new HessianWriter(out), reply);
      });
    },
    decodeFrom(reader) {
      const own = types as MethodTypes;
      const { given, messageBytes } = readValues(reader, own.isLossless);
      const [sent = null] = given;
      if (!isStream && isException(sent)) return toRpcError(sent, readReplyAttachments(new Map()), own, messageBytes);
      return own.toReply(sent, messageBytes);
    },
  };
}
