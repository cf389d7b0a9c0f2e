import { CodecError, type Decoder } from "@pipit/codec";
import { type Method, RpcError } from "@pipit/core";
import { type MethodTypes, typesOf } from "@pipit/core/internal";
import { type BindFrame, describeType, type ReplyDescriptions, type TypeDescription } from "./binding-frames.ts";
import { assertReads, type KnownSchema } from "./known-schema.ts";
import { type WireMethod, wireMethodOf } from "./wire-method.ts";

/*
 * Client and server may have different versions of a contract. Each decodes the other's messages by field name. If that
 * is impossible, the method is refused before a handler runs (specification, "Binding").
 */

/** The result of comparing a client's schemas for a method with the server's: how to decode, and what to answer. */
export interface ServerBindingTypes {
  readonly requestDecoder: Decoder<unknown>;
  /** The server's reply types, to be sent because some of the client's differ; undefined if all are equal. */
  readonly toSend: ReplyDescriptions | undefined;
}

/** The client sent a fingerprint that does not match the server's schema. */
export class UnknownFingerprint extends Error {}

/** The peer's schemas for a method that differ from the local ones. */
export function foreignSchemas(own: WireMethod, theirs: Partial<BindFrame> & ReplyDescriptions): KnownSchema[] {
  const foreign: KnownSchema[] = [];
  const add = (schema: KnownSchema | undefined, described: TypeDescription | undefined): void => {
    if (described?.form === "schema" && described.schema !== schema) foreign.push(described.schema);
  };
  add(own.request, theirs.request);
  add(own.response, theirs.response);
  for (const [name, type] of theirs.errors) add(own.errors.get(name), type);
  return foreign;
}

/** Lists the reply and error schemas that the server sends in full because the client's differ. */
export function sentSchemas({ response, errors }: ReplyDescriptions): KnownSchema[] {
  return [response, ...errors.values()].flatMap((type) => (type.form === "schema" ? [type.schema] : []));
}

/**
 * Compares the client's types of a method with the server's, for requests and replies.
 *
 * @throws RpcError `failed_precondition` that describes the differences
 * @throws UnknownFingerprint if the client must send full schemas
 */
export function resolveAtServer(method: Method, frame: BindFrame): ServerBindingTypes {
  if (method.kind !== frame.kind) {
    throw mismatch(`the client declares the method as ${frame.kind}, this server as ${method.kind}`);
  }
  const own = wireMethodOf(method);
  const foreignRequest = otherSchema(own.request, frame.request, "request");
  const foreignResponse = checkWritten(own.response, frame.response, "reply");
  let differs = foreignRequest !== undefined || foreignResponse !== undefined;
  // Only the errors that the client declares: it has no use for others.
  const errors = new Map<string, TypeDescription>();
  for (const [name, schema] of own.errors) {
    const theirs = frame.errors.get(name);
    if (theirs === undefined) continue;
    const foreign = checkWritten(schema, theirs, `error "${name}"`);
    if (foreign !== undefined) differs = true;
    errors.set(name, describeType(schema, foreign === undefined));
  }
  return {
    requestDecoder: decoderOf(typesOf(method).request, foreignRequest, "request"),
    toSend: differs ? { response: describeType(own.response, foreignResponse === undefined), errors } : undefined,
  };
}

/**
 * Creates the client's decoders for the types that the server has sent.
 *
 * @throws RpcError `failed_precondition` that describes the differences
 */
export function resolveAtClient(
  method: Method,
  theirs: ReplyDescriptions,
): { response: Decoder<unknown>; errors: Map<string, Decoder<unknown>> } {
  const own = wireMethodOf(method);
  const types = typesOf(method);
  const errors = new Map<string, Decoder<unknown>>();
  for (const [name, type] of types.errors) {
    const description = theirs.errors.get(name);
    const what = `error "${name}"`;
    if (description !== undefined)
      errors.set(name, decoderOf(type, otherSchema(own.errors.get(name), description, what), what));
  }
  return { response: decoderOf(types.response, otherSchema(own.response, theirs.response, "reply"), "reply"), errors };
}

/** Returns a decoder for the peer's schema, or the local codec if none differs. @throws RpcError if incompatible */
function decoderOf(
  { codec }: MethodTypes["request"],
  foreign: KnownSchema | undefined,
  what: string,
): Decoder<unknown> {
  try {
    return foreign === undefined ? codec : foreign.decoderFor(codec);
  } catch (error) {
    throw mismatch(`${what}: ${text(error)}`, error);
  }
}

/** Checks that the peer can decode a local type. Returns its schema if different. @throws RpcError if it cannot */
function checkWritten(own: KnownSchema | undefined, theirs: TypeDescription, what: string): KnownSchema | undefined {
  const foreign = otherSchema(own, theirs, what);
  try {
    if (foreign !== undefined) assertReads(foreign, own as KnownSchema);
  } catch (error) {
    throw mismatch(`${what}: ${text(error)}`, error);
  }
  return foreign;
}

/**
 * Returns the peer's schema for a message type, or undefined if it equals the local schema.
 *
 * @throws RpcError if only one side has a schema, or UnknownFingerprint if the peer sent only a hash, which differs
 */
function otherSchema(own: KnownSchema | undefined, theirs: TypeDescription, what: string): KnownSchema | undefined {
  if (own === undefined || theirs.form === "any") {
    if (own === undefined && theirs.form === "any") return undefined;
    throw mismatch(`${what}: one side declares a schema, the other any value`);
  }
  if (theirs.form === "schema") return theirs.schema === own ? undefined : theirs.schema;
  if (theirs.fingerprint === own.fingerprint) return undefined;
  throw new UnknownFingerprint();
}

function mismatch(detail: string, cause?: unknown): RpcError {
  return new RpcError("failed_precondition", `The two sides declare the method differently: ${detail}`, {
    cause,
    handled: "no",
  });
}

function text(error: unknown): string {
  return error instanceof CodecError ? error.detail : "the peer's schema cannot be decoded";
}
