import { Reader, Writer } from "@pipit/codec";
import { appendBytes } from "@pipit/codec/internal";
import { rawMessages, type UnaryClientCall } from "@pipit/connection/unstable";
import {
  type CallFailure,
  type Metadata,
  type Method,
  type OutgoingCall,
  RpcError,
  type SessionLimits,
} from "@pipit/core";
import { decodeMessage, decodeWithFiles, typesOf } from "@pipit/core/internal";
import * as native from "@pipit/protocol/internal";
import { assertReceivable, At, Type, writeMessage } from "../format/datagram.ts";
import { methodFingerprint } from "../format/fingerprint.ts";

/** The fingerprint and names with which requests identify each method. */
const methodBytes = /* @__PURE__ */ new WeakMap<Method, Uint8Array>();

function describe(method: Method): Uint8Array {
  const writer = new Writer(64);
  writer.view.setBigUint64(0, methodFingerprint(method), true);
  writer.pos = At.names - At.fingerprint;
  native.writeText(writer, method.service);
  native.writeText(writer, method.name);
  methodBytes.set(method, writer.take());
  return writer.take();
}

/** Writes a request from its fingerprint on. @throws RpcError if it cannot be encoded */
export function writeRequest(writer: Writer, call: OutgoingCall, limits: SessionLimits): void {
  const { method, requestBytes } = call;
  writer.pos = At.fingerprint;
  appendBytes(writer, methodBytes.get(method) ?? describe(method));
  native.writeRequestFields(writer, call, limits.maxMetadataBytes);
  const format = requestBytes === undefined ? typesOf(method).request.codec : rawMessages;
  writeMessage(writer, format, requestBytes ?? call.request, "invalid_argument", limits);
}

/** Completes a call with the body of a reply, error or refusal. */
export function settle(open: UnaryClientCall, type: number, reader: Reader, limits: SessionLimits): void {
  const { call } = open;
  const scope = call.validatorScope;
  let outcome: Outcome;
  try {
    outcome = scope?.runInAsyncScope(read, undefined, call, type, reader, limits) ?? read(call, type, reader, limits);
  } catch (error) {
    return open.fail(RpcError.from(error, "internal"), error instanceof RpcError ? "yes" : "maybe");
  }
  if ("error" in outcome) call.onFailure(outcome);
  else call.onReply(outcome.reply, outcome.trailers, outcome.retriesReturned);
}

type Outcome = CallFailure | { reply: unknown; trailers: Metadata | undefined; retriesReturned: number };

function read(call: OutgoingCall, type: number, reader: Reader, limits: SessionLimits): Outcome {
  const { maxMetadataBytes } = limits;
  const types = typesOf(call.method);
  if (native.readByte(reader) !== 0)
    call.onMetadata(native.readMetadata(new Reader(native.readBlock(reader, Infinity)), maxMetadataBytes));
  if (type === Type.reply) {
    const { trailers, retriesUsed } = native.readReplyFields(reader, maxMetadataBytes);
    assertReceivable("Reply", reader.end - reader.pos, limits);
    const reply = decodeWithFiles(() =>
      decodeMessage(types.response.codec, types.response, reader, "internal", "Reply"),
    );
    return { reply, trailers, retriesReturned: Math.max(0, call.retriesLent - retriesUsed) };
  }
  const failure = native.readFailure(reader, maxMetadataBytes);
  const refused = type !== Type.error;
  const handled = refused ? "no" : failure.handled;
  const errors = new Map(Array.from(types.errors, ([name, { codec }]) => [name, codec]));
  const error = native.errorOf(failure, { types, errors }, handled);
  return { error, handled, refused, retriesReturned: Math.max(0, call.retriesLent - failure.retriesUsed) };
}
