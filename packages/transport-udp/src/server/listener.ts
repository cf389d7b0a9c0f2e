import { Reader, type Writer } from "@pipit/codec";
import { authenticatePeer } from "@pipit/connection/internal";
import { type ListenOptions, RpcError } from "@pipit/core";
import * as format from "../format/datagram.ts";
import { At, type Header, noToken, Type } from "../format/datagram.ts";
import { Envelope, saltBytes } from "../format/envelope.ts";
import type { Settings } from "../format/settings.ts";
import { peerAt, type SocketAddress } from "../sockets/sockets.ts";
import { DatagramListener } from "./base-listener.ts";
import { type CallOwner, shortError, UdpServerCall } from "./call.ts";
import { RequestReader } from "./read-request.ts";
import { overheadBytes, type Path, type Session, Sessions, type Slot } from "./sessions.ts";

/** How long a draining server stays after a response, in case it was lost, in milliseconds. */
const lingerMs = 500;

/** A UDP port: filters duplicates, validates addresses, and passes each new call to the server. */
export class UdpListener extends DatagramListener {
  readonly #settings: Settings;
  readonly #envelope: Envelope;
  readonly #sessions: Sessions;
  readonly #requests: RequestReader;
  readonly #reader = new Reader();
  /** Whether every call needs a token: against replay, or because `authenticate` relies on the address. */
  readonly #needsToken: boolean;

  constructor(options: ListenOptions, settings: Settings) {
    super(options);
    this.#settings = settings;
    this.#envelope = new Envelope(settings.keyring, options.random.bytes(saltBytes), "server");
    this.#sessions = new Sessions({ seenAtMs: options.clock.now(), sentAtMs: settings.wallClock() });
    this.#requests = new RequestReader(options);
    this.#needsToken = settings.keyring !== undefined || options.acceptor.authenticate !== undefined;
  }

  onDatagram(bytes: Uint8Array, from: SocketAddress): void {
    const datagram = this.#envelope.open(bytes);
    if (datagram === "mismatch") {
      return this.socket?.send(Uint8Array.of(format.Magic.keyMismatch, ...bytes.subarray(At.session, At.type)), from);
    }
    const header = datagram && format.readHeader(this.#reader, datagram);
    if (header === undefined) return;
    if (header.type === Type.cancel || header.type === Type.close) return this.#onCancel(header, from);
    const isValid =
      header.type === Type.request
        ? header.slot < format.maxSlots
        : header.type === Type.oneway && header.slot === format.maxSlots;
    if (isValid && this.#reader.end > At.names) this.#onRequest(header, from, bytes.length);
  }

  protected override quietAtMs(): number {
    let answeredAtMs = -Infinity;
    for (const session of this.#sessions.all.values()) answeredAtMs = Math.max(answeredAtMs, session.answeredAtMs);
    return answeredAtMs + lingerMs;
  }

  #onRequest(header: Header, from: SocketAddress, size: number): void {
    const nowMs = this.options.clock.now();
    const hasRoom = this.#sessions.makeRoom(nowMs);
    let session = this.#sessions.get(header.session, nowMs);
    if (session === undefined && !hasRoom) return;
    session ??= this.#sessions.add(header.session, this.#newPath(from), nowMs);
    let { path } = session;
    if (!isAt(path, from)) {
      if (session.candidate === undefined || !isAt(session.candidate, from)) session.candidate = this.#newPath(from);
      path = session.candidate;
    }
    path.credit += 3 * size;
    const sentAtMs = format.getUint48(this.#reader.view, At.sentAt);
    const wallClockMs = sentAtMs === 0 ? 0 : this.#settings.wallClock();
    if (header.token === path.token) {
      path.credit = Infinity;
      if (path === session.candidate) [session.path, session.candidate] = [path, undefined];
    } else if (header.token === noToken && this.#needsToken) return this.#challenge(path, header, Infinity);
    else {
      // Without a token, only its time shows that a request is not a duplicate of one that was forgotten.
      const isRecent = header.token === noToken && sentAtMs > session.horizon.sentAtMs && sentAtMs <= wallClockMs;
      if (!isRecent || path !== session.path) return this.#challenge(path, header, nowMs - session.horizon.seenAtMs);
    }
    const known = session.slots.get(header.slot);
    if (known !== undefined && header.sequence <= known.sequence) return this.#onDuplicate(path, header, known);
    if (!hasRoom || (header.type === Type.oneway && !session.onewayWindow.accept(header.sequence))) return;
    session.seenAtMs = nowMs;
    session.sentAtMs = Math.max(session.sentAtMs, Math.min(sentAtMs, wallClockMs));
    this.#accept(session, header, nowMs);
  }

  #onDuplicate(path: Path, header: Header, { sequence, call, response }: Slot): void {
    if (header.sequence < sequence) return;
    if (response !== undefined) this.#sendResponse(path, header, response);
    else if (call !== undefined) this.#send(path, finish(format.beginDatagram(), Type.running, path, header));
  }

  /** Starts a call that is known to be new, or refuses it. */
  #accept(session: Session, header: Header, nowMs: number): void {
    const { acceptor, limits } = this.options;
    const { path } = session;
    const isOneway = header.type === Type.oneway;
    const request = this.#requests.read(this.#reader, isOneway ? "oneway" : "unary", path.peer, nowMs);
    const slot = isOneway ? undefined : this.#reuseSlot(session, header);
    const drainError = this.drainError(isOneway);
    if (drainError !== undefined) return this.#respond(session, header, slot, Type.draining, shortError(drainError));
    if (request instanceof RpcError) return this.#respond(session, header, slot, Type.refused, shortError(request));
    if (session.openCalls >= limits.maxStreams) {
      const text = `More than ${limits.maxStreams} concurrent calls (limits.maxStreams)`;
      return this.#respond(session, header, slot, Type.refused, shortError(new RpcError("resource_exhausted", text)));
    }
    const bytes = overheadBytes.call + request.bytes.length;
    const owner: CallOwner = {
      peer: path.peer,
      source: session.source,
      limits,
      reader: this.#reader,
      identity: undefined,
      respond: (type, writer) => this.#respond(session, header, slot, type, writer),
      onCallEnd: () => {
        if (slot?.call === call) slot.call = undefined;
        const hasWaited = this.calls.size > 0 && this.calls.has(call);
        if (slot?.response !== undefined) session.answeredAtMs = hasWaited ? this.options.clock.now() : nowMs;
        session.openCalls--;
        this.#sessions.charge(session, -bytes);
        this.untrack(call);
      },
    };
    const call = new UdpServerCall(owner, request);
    if (slot !== undefined) slot.call = call;
    session.openCalls++;
    this.#sessions.charge(session, bytes);
    path.identity ??= acceptor.authenticate && authenticatePeer(path.peer, this.options);
    this.dispatch(call, owner, path.identity, () => {
      // As with a rejected connection, the client starts a new session, and is not given the reason.
      const error = new RpcError("unavailable", "The server rejected this client");
      if (call.open) owner.respond(Type.draining, shortError(error));
      call.cancel(error);
    });
  }

  /** Gives a slot to a later call. The client has finished with the earlier one, so that is cancelled or forgotten. */
  #reuseSlot(session: Session, { slot: index, sequence }: Header): Slot {
    let slot = session.slots.get(index);
    if (slot === undefined) {
      session.slots.set(index, (slot = { sequence, call: undefined, response: undefined }));
      this.#sessions.charge(session, overheadBytes.slot);
    }
    this.#clear(session, slot);
    slot.sequence = sequence;
    return slot;
  }

  #clear(session: Session, slot: Slot): void {
    this.#sessions.charge(session, -(slot.response?.length ?? 0));
    slot.response = undefined;
    slot.call?.cancel(cancelled());
  }

  #onCancel(header: Header, from: SocketAddress): void {
    const session = this.#sessions.all.get(header.session);
    if (session === undefined || !isAt(session.path, from)) return;
    if (header.type === Type.close) {
      for (const slot of session.slots.values()) {
        // A client also closes after a keepalive timeout. A `once` handler then runs on, so that the retry gets its reply.
        if (slot.call?.method.idempotency === "once") slot.call.cancel(connectionClosed());
        this.#clear(session, slot);
      }
      session.answeredAtMs = -Infinity;
      return this.closeIfDrained();
    }
    const slot = session.slots.get(header.slot);
    // A cancellation may overtake its request, which must then not run.
    if (slot !== undefined && header.sequence >= slot.sequence) this.#reuseSlot(session, header);
  }

  #respond(session: Session, header: Header, slot: Slot | undefined, type: number, writer: Writer): void {
    format.assertFits("The reply", writer.pos + this.#envelope.overheadBytes, this.#settings.maxDatagramBytes);
    const response = finish(writer, type, session.path, header);
    if (slot !== undefined) {
      slot.response = new Uint8Array(response);
      this.#sessions.charge(session, response.length);
      this.#sendResponse(session.path, header, response);
    } else if (type === Type.draining) this.#send(session.path, response);
  }

  /** Sends a response, or a challenge if the address has not earned that many bytes. */
  #sendResponse(path: Path, header: Header, response: Uint8Array): void {
    if (!this.#send(path, response)) this.#challenge(path, header, Infinity);
  }

  /** Asks for a request again, with the token. `memoryMs` is how long ago it may first have been sent, at most. */
  #challenge(path: Path, header: Header, memoryMs: number): void {
    const writer = format.beginDatagram();
    writer.view.setBigUint64(At.rejectedToken, header.token, true);
    format.setDuration(writer.view, At.memory, memoryMs);
    writer.pos = At.challengeEnd;
    this.#send(path, finish(writer, Type.challenge, path, header));
  }

  /** Sends a datagram, unless it exceeds the credit of the address. */
  #send(path: Path, datagram: Uint8Array): boolean {
    const size = datagram.length + this.#envelope.overheadBytes;
    if (size > path.credit) return false;
    path.credit -= size;
    this.socket?.send(this.#envelope.seal(datagram), path);
    return true;
  }

  #newPath({ address, port }: SocketAddress): Path {
    const peer = peerAt({ address, port }, this.#settings.keyring !== undefined);
    return {
      address,
      port,
      peer,
      token: format.idOf(this.options.random.bytes(8)) | 1n,
      credit: 0,
      identity: undefined,
    };
  }
}

/** Completes the response to a request with this header. */
function finish(writer: Writer, type: number, { token }: Path, { session, slot, sequence }: Header): Uint8Array {
  return format.finishDatagram(writer, type, { session, slot, sequence, token });
}

function isAt(path: Path, { address, port }: SocketAddress): boolean {
  return path.port === port && path.address === address;
}

function cancelled(): RpcError {
  return new RpcError("cancelled", "The caller cancelled the call");
}

function connectionClosed(): RpcError {
  return new RpcError("unavailable", "The client closed the connection");
}
