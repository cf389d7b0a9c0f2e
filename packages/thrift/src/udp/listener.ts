import { Reader } from "@pipit/codec";
import { authenticatePeer, decodeWhole, type MessageFormat } from "@pipit/connection/internal";
import { UnaryServerCall } from "@pipit/connection/unstable";
import { type CallSource, type ListenOptions, type Method, RpcError, type StreamPeer } from "@pipit/core";
import { assertReceivable, DatagramListener, peerAt, type SocketAddress } from "@pipit/transport-udp/internal";
import { firstByte, HeadReader, MessageType } from "../protocol/message-head.ts";
import { binary, compact } from "../protocol/protocol.ts";
import { describeUnsupported, detectUnsupported } from "../protocol/unsupported.ts";
import type { Formats } from "../transport/formats.ts";

/** The most bytes of datagrams whose calls are open. UDP has no backpressure, so further ones are dropped. */
const maxHeldBytes = 32 * 1024 * 1024;

/** Runs the one-way call in each datagram. It never sends anything, and reports dropped datagrams to observers. */
export class ThriftUdpListener extends DatagramListener {
  readonly #formats: Formats;
  readonly #head = new HeadReader();
  readonly #source: CallSource = { running: 0 };
  #heldBytes = 0;

  constructor(options: ListenOptions, formats: Formats) {
    super(options);
    this.#formats = formats;
  }

  onDatagram(bytes: Uint8Array, from: SocketAddress): void {
    if (this.drainError(true) !== undefined) return;
    const { acceptor } = this.options;
    const peer = peerAt(from, false);
    const onCallEnd = (): void => {
      this.#heldBytes -= bytes.length;
      this.untrack(call);
    };
    const owner: CallOwner = { peer, source: this.#source, identity: undefined, onCallEnd };
    let call: ThriftUdpCall;
    try {
      call = this.#parse(bytes, owner);
    } catch (error) {
      const { message } = RpcError.from(error);
      return acceptor.onUnknownMethod?.({
        protocol: "thrift-udp",
        address: peer.address,
        message,
        traceparent: undefined,
      });
    }
    this.#heldBytes += bytes.length;
    this.dispatch(call, owner, acceptor.authenticate && authenticatePeer(peer, this.options), () =>
      call.end(undefined, 0),
    );
  }

  /** @throws if the datagram is not a call that can run */
  #parse(bytes: Uint8Array, owner: CallOwner): ThriftUdpCall {
    const { acceptor, limits } = this.options;
    const head = this.#head;
    const protocol = bytes[0] === firstByte.compact ? compact : binary;
    const isRead = head.read(protocol, bytes, 0, bytes.length) === "ok";
    if (!isRead || (head.type !== MessageType.oneway && head.type !== MessageType.call)) {
      const other = detectUnsupported(bytes) ?? "more";
      throw new Error(other === "more" ? "The datagram is not an unframed Thrift call" : describeUnsupported(other));
    }
    assertReceivable("Request", bytes.length, limits);
    if (this.calls.size >= limits.maxStreams || this.#heldBytes > maxHeldBytes)
      throw new Error(`Dropped a datagram: ${this.calls.size} calls are open (limits.maxStreams, or 32 MiB)`);
    const name = head.name(bytes);
    const method = this.#formats.find(name, acceptor);
    if (method === undefined) throw new Error(`No function ${name} here`);
    const { isOneway, request } = this.#formats.of(method, protocol);
    if (!isOneway) throw new Error(`Thrift over UDP carries only oneway functions; use TCP for ${name}`);
    return new ThriftUdpCall(owner, method, request, bytes.subarray(head.bodyStart));
  }
}

interface CallOwner {
  readonly peer: StreamPeer;
  readonly source: CallSource;
  identity: unknown;
  onCallEnd(): void;
}

class ThriftUdpCall extends UnaryServerCall {
  readonly protocol = "thrift-udp";
  readonly keepsUnknownFields = true;
  readonly requestBytes: Uint8Array;
  readonly #format: MessageFormat;

  constructor(owner: CallOwner, method: Method, format: MessageFormat, requestBytes: Uint8Array) {
    super(owner, 0, method, false);
    this.#format = format;
    this.requestBytes = requestBytes;
    this.requestSize = requestBytes.length;
  }

  decodeRequest(): unknown {
    return decodeWhole(new Reader(), this.#format, this.requestBytes, 0, this.requestSize, "invalid_argument");
  }

  // A one-way call has no response.
  protected writeReply(): void {}
  protected writeError(): void {}
}
