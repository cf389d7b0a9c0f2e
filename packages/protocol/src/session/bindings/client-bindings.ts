import type { Decoder, Reader } from "@pipit/codec";
import {
  defaultLimits,
  type Method,
  RpcError,
  type ServerIdentity,
  type SessionLimits,
  streamsInput,
} from "@pipit/core";
import { type MethodTypes, typesOf } from "@pipit/core/internal";
import { ProtocolFault } from "@pipit/connection/unstable";
import { readByte, readVarint, writeVarint } from "../frames/bytes.ts";
import { BindResult, FrameType, maxFrameBytes } from "../frames/wire.ts";
import type { Output } from "../output/output.ts";
import { describeType, readReplyDescriptions, type ReplyDescriptions, writeBind } from "./binding-frames.ts";
import { hasOneReply } from "./call-shape.ts";
import type { ConfirmedMethods, ServerMemory } from "./confirmed-methods.ts";
import { type BindingOptions, ForeignSchemas } from "./foreign-schemas.ts";
import { foreignSchemas, resolveAtClient } from "./resolve-types.ts";
import { type WireMethod, wireMethodOf } from "./wire-method.ts";

/** A method bound on a connection, as the client sees it. */
export interface ClientBinding {
  readonly number: number;
  readonly method: Method;
  readonly types: MethodTypes;
  /** Whether requests are sent as a stream. */
  readonly streamsInput: boolean;
  /** Whether the terminal frame carries the one reply. */
  readonly hasOneReply: boolean;
  response: Decoder<unknown>;
  errors: ReadonlyMap<string, Decoder<unknown>>;
  /** Set when the server's answer cannot be used. */
  refusal: RpcError | undefined;
  /** The server did not know a fingerprint, and refuses the calls of this binding. The method is bound again with its next call. */
  outdated: boolean;
}

/** What was sent under one number. The methods of equal contracts share it. */
interface SentBinding {
  readonly number: number;
  readonly wire: WireMethod;
  readonly byFingerprints: boolean;
  /** Bindings made before the server's answer, which changes them. */
  readonly early: ClientBinding[];
  answered: boolean;
  /** The server's types, if they differ. */
  theirs: ReplyDescriptions | undefined;
  /** Why these are not taken. */
  refusal: RpcError | undefined;
}

const noErrors: ReadonlyMap<string, Decoder<unknown>> = new Map();

/**
 * Schemas of replies that are bound before the server is told how many bytes of its own are taken. Most connections never reach it, so
 * they need no further frame.
 */
const quietReplyBytes = 4096;

/** Binds methods on a connection: each once, with its first call (wire protocol, section "Binding"). */
export class ClientBindings {
  readonly #output: Output;
  readonly #limits: SessionLimits;
  readonly #foreignSchemas: ForeignSchemas;
  readonly #confirmed: ConfirmedMethods;
  /** Holds no method: a program may make its contract anew for each request. */
  readonly #byMethod = new WeakMap<Method, ClientBinding>();
  readonly #byWire = new Map<WireMethod, SentBinding>();
  /** Replaced by a longer copy for each new one: an array that grows by `push` reserves room for sixteen, and most connections bind few. */
  #byNumber: readonly SentBinding[] = [];
  /** The binding used last. Calls of one method often follow each other, and this saves them the map. */
  #last: ClientBinding | undefined;
  /** What is known of the server; undefined until its preface has told its id and generation. */
  #server: ServerMemory | undefined;
  #replyBytes = 0;
  #hasToldLimit = false;

  constructor(output: Output, { limits, schemas }: BindingOptions, confirmed: ConfirmedMethods) {
    this.#output = output;
    this.#limits = limits;
    this.#foreignSchemas = new ForeignSchemas(limits.maxForeignSchemaBytes, schemas);
    this.#confirmed = confirmed;
  }

  /** The server's preface has told its identity. */
  onIdentity({ id, generation }: ServerIdentity): void {
    if (id !== "") this.#server = this.#confirmed.of(`${id} ${generation}`);
  }

  /** The binding of a method. Writes a bind frame if this is its first use. @throws RpcError when there are too many */
  of(method: Method): ClientBinding {
    const last = this.#last;
    if (last?.method === method) return last;
    return (this.#last = this.#byMethod.get(method) ?? this.#add(method));
  }

  /** The connection has ended. */
  close(): void {
    this.#foreignSchemas.close();
  }

  /** Reads the server's answer to a binding. @throws ProtocolFault */
  onBound(reader: Reader): void {
    const sent = this.#byNumber[readVarint(reader)];
    if (sent === undefined) throw new ProtocolFault("Answer to a binding that was not asked for");
    const result = readByte(reader);
    if (result === BindResult.schemas) this.#onSchemas(sent, readReplyDescriptions(reader));
    else if (result === BindResult.same) this.#server?.methods.add(sent.wire);
    else if (result === BindResult.unknownFingerprint) this.#forget(sent);
    else if (result !== BindResult.refused) throw new ProtocolFault(`Answer ${result} to a binding is unknown`);
    sent.answered = true;
  }

  #add(method: Method): ClientBinding {
    const wire = wireMethodOf(method);
    const sent = this.#byWire.get(wire) ?? this.#bind(wire);
    const types = typesOf(method);
    const binding: ClientBinding = {
      number: sent.number,
      method,
      types,
      streamsInput: streamsInput(method),
      hasOneReply: hasOneReply(method),
      response: types.response.codec,
      errors:
        types.errors.size === 0
          ? noErrors
          : new Map([...types.errors].map(([name, type]) => [name, type.codec as Decoder<unknown>])),
      refusal: undefined,
      outdated: false,
    };
    if (sent.answered) resolve(binding, sent);
    else sent.early.push(binding);
    this.#byMethod.set(method, binding);
    return binding;
  }

  #bind(wire: WireMethod): SentBinding {
    const number = this.#byNumber.length;
    const { maxBindings } = this.#limits;
    if (number >= maxBindings) {
      const text = `More than ${maxBindings} methods on one connection (limits.maxBindings)`;
      throw new RpcError("resource_exhausted", text, { handled: "no" });
    }
    this.#tellLimit(wire);
    const isKnown = this.#server?.methods.has(wire) === true;
    const start = this.#output.begin(FrameType.bind, 0);
    writeBind(this.#output.writer, {
      number,
      service: wire.service,
      method: wire.name,
      kind: wire.kind,
      request: describeType(wire.request, isKnown && this.#server?.needsRequests === false),
      response: describeType(wire.response, isKnown),
      errors: new Map([...wire.errors].map(([name, schema]) => [name, describeType(schema, isKnown)])),
    });
    const sizeBytes = this.#output.writer.pos - start;
    if (sizeBytes > maxFrameBytes) {
      this.#output.undo(start);
      const text = `The schemas of a method take ${sizeBytes} bytes: at most ${maxFrameBytes} can be sent`;
      throw new RpcError("failed_precondition", text, { handled: "no" });
    }
    this.#output.end(start);
    const sent: SentBinding = {
      number,
      wire,
      byFingerprints: isKnown,
      early: [],
      answered: false,
      theirs: undefined,
      refusal: undefined,
    };
    this.#byWire.set(wire, sent);
    this.#byNumber = this.#byNumber.concat(sent);
    return sent;
  }

  /** Tells the server how many bytes of its schemas are taken, before that can matter. It refuses methods that would need more. */
  #tellLimit({ response, errors }: WireMethod): void {
    if (this.#hasToldLimit) return;
    for (const schema of [response, ...errors.values()]) this.#replyBytes += schema?.bytes.length ?? 0;
    const { maxForeignSchemaBytes } = this.#limits;
    if (this.#replyBytes <= quietReplyBytes && maxForeignSchemaBytes === defaultLimits.maxForeignSchemaBytes) return;
    this.#hasToldLimit = true;
    const start = this.#output.begin(FrameType.schemaLimit, 0);
    writeVarint(this.#output.writer, Math.min(maxForeignSchemaBytes, Number.MAX_SAFE_INTEGER));
    this.#output.end(start);
  }

  /** The server has other schemas for the method: from now on its replies are decoded by these. */
  #onSchemas(sent: SentBinding, theirs: ReplyDescriptions): void {
    sent.theirs = theirs;
    try {
      this.#foreignSchemas.take(foreignSchemas(sent.wire, theirs));
    } catch (error) {
      sent.refusal = RpcError.from(error);
    }
    for (const binding of sent.early) resolve(binding, sent);
  }

  /** The server did not know a fingerprint, and refuses the calls of this binding. The next one sends whole schemas. */
  #forget({ wire, byFingerprints, early }: SentBinding): void {
    const server = this.#server;
    if (server !== undefined) {
      server.methods.delete(wire);
      server.needsRequests = true;
    }
    this.#byWire.delete(wire);
    for (const binding of early) {
      this.#byMethod.delete(binding.method);
      // A server that does not know whole schemas either must not be asked for ever.
      binding.outdated = byFingerprints;
    }
    this.#last = undefined;
  }
}

/** Decodes the replies of `binding` by the server's schemas, if these differ. */
function resolve(binding: ClientBinding, { theirs, refusal }: SentBinding): void {
  binding.refusal = refusal;
  if (theirs === undefined || refusal !== undefined) return;
  try {
    const { response, errors } = resolveAtClient(binding.method, theirs);
    binding.response = response;
    binding.errors = errors;
  } catch (error) {
    binding.refusal = RpcError.from(error, "failed_precondition");
  }
}
