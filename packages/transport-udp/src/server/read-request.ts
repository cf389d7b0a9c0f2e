import { Reader } from "@pipit/codec";
import { type ListenOptions, type Method, RpcError, type StreamPeer } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";
import * as native from "@pipit/protocol/internal";
import { assertReceivable, At, getDuration } from "../format/datagram.ts";
import { methodFingerprint } from "../format/fingerprint.ts";

/** The most bytes in the name of a service or method. */
const maxNameBytes = 1024;

/** A parsed request whose method the server has. */
export interface Request {
  readonly method: Method;
  readonly deadlineMs: number;
  readonly fields: native.RequestHeader;
  /** The datagram, and where the message starts in it. */
  readonly bytes: Uint8Array;
  readonly start: number;
}

/** Parses requests, and finds their methods. */
export class RequestReader {
  readonly #options: ListenOptions;
  /** The server's methods that were called so far, by fingerprint. */
  readonly #methods = new Map<bigint, Method>();
  readonly #fingerprints = new WeakMap<Method, bigint>();

  constructor(options: ListenOptions) {
    this.#options = options;
  }

  /** Reads the request after a header, or returns why the server cannot run it. */
  read(reader: Reader, kind: "unary" | "oneway", { address }: StreamPeer, nowMs: number): Request | RpcError {
    const { acceptor, limits } = this.#options;
    const fingerprint = reader.view.getBigUint64(At.fingerprint, true);
    reader.pos = At.names;
    let fields: native.RequestHeader | undefined;
    try {
      for (let names = 0; names < 2; names++) reader.pos = native.readVarint(reader) + reader.pos;
      fields = native.readRequestFields(reader, limits.maxMetadataBytes);
      const method = this.#methods.get(fingerprint) ?? this.#lookUp(new Reader(reader.bytes, At.names), fingerprint);
      if (method.kind !== kind) throw new RpcError("failed_precondition", `The method is ${method.kind}, not ${kind}`);
      assertReceivable("Request", reader.end - reader.pos, limits);
      return {
        method,
        fields,
        deadlineMs: nowMs + getDuration(reader.view, At.timeout),
        bytes: reader.bytes,
        start: reader.pos,
      };
    } catch (thrown) {
      const error = RpcError.from(thrown, "invalid_argument");
      // The sender of a one-way call never learns of its failure, so observers do.
      if (error.code === "unimplemented" || kind === "oneway")
        acceptor.onUnknownMethod?.({
          protocol: "udp",
          address,
          message: error.message,
          traceparent: fields?.traceparent,
        });
      return error;
    }
  }

  #lookUp(names: Reader, fingerprint: bigint): Method {
    const service = native.readText(names, maxNameBytes);
    const name = native.readText(names, maxNameBytes);
    const method = this.#options.acceptor.lookup(service, name);
    if (method === undefined) throw new RpcError("unimplemented", `No method ${service}/${name} here`);
    if (getOrInsert(this.#fingerprints, method, () => methodFingerprint(method)) !== fingerprint) {
      this.#options.acceptor.onIncompatibleCall?.(method);
      const text = `The two sides declare the method differently: ${service}/${name}`;
      throw new RpcError("failed_precondition", `${text}. Over UDP its kind, messages and errors must be equal`);
    }
    this.#methods.set(fingerprint, method);
    return method;
  }
}
