import { withFileScope } from "@pipit/codec/internal";
import { encodeMessage, type Method, type RpcError, type Transport } from "@pipit/core";
import { orEmptyStruct, readFiles, requestToSend } from "@pipit/core/internal";
import type { ResolvedClientOptions } from "../options/options.ts";
import { copyWithFiles } from "./request-files.ts";

/** Encodes requests ahead of sending, in the transport's format. A call that need not wait leaves that to its connection. */
export class RequestEncoder {
  readonly #transport: Transport;
  readonly #limits: ResolvedClientOptions["limits"];

  constructor(transport: Transport, limits: ResolvedClientOptions["limits"]) {
    this.#transport = transport;
    this.#limits = limits;
  }

  /** @throws RpcError if encoding fails */
  encode(method: Method, given: unknown): Uint8Array {
    const request = requestToSend(method, orEmptyStruct(given, method.request));
    return (
      this.#transport.encodeRequest?.(method, request) ?? encodeMessage(method, "request", request, { copy: false })
    );
  }

  /** Returns `undefined` if encoding fails, which the call reports when it is sent. */
  tryEncode(method: Method, request: unknown): Uint8Array | undefined {
    try {
      return this.encode(method, request);
    } catch {
      return undefined;
    }
  }

  /** Copies a request with files, which cannot be encoded yet. Returns any other request as it is. */
  copyWithFiles(method: Method, request: unknown): unknown {
    try {
      return copyWithFiles(this.#transport, method, request)?.request ?? request;
    } catch {
      return request;
    }
  }

  /** Reads the files of a request that could not be encoded, and encodes it. @throws `error` if it has none */
  encodeWithFiles(method: Method, request: unknown, error: RpcError): Promise<Uint8Array> {
    const copy = copyWithFiles(this.#transport, method, request);
    if (copy === undefined) throw error;
    const { maxSendMessageBytes, maxMessageBytes } = this.#limits;
    const maxBytes = method.maxRequestBytes ?? maxSendMessageBytes ?? maxMessageBytes;
    const limitName =
      "the method's maxRequestBytes, or else the client's limits.maxMessageBytes or maxSendMessageBytes";
    return readFiles(copy.files, maxBytes, limitName).then((scope) =>
      withFileScope(scope, () => this.encode(method, copy.request)),
    );
  }
}
