/**
 * Sends and acknowledges pings, by datagram and by stream, and dispatches acks to their listeners. `Prober`,
 * `Suspicions`, `Refuter` and `RingMonitor` decide when to ping.
 */
import type { Reader, Writer } from "../wire/bytes.ts";
import { Deadline } from "../node/deadline.ts";
import type { Member } from "../node/members.ts";
import { Rank, MessageType, beginMessage, endMessage, writeTag } from "../wire/messages.ts";
import type { Node } from "../node/node.ts";
import type { StreamFailure } from "../interface/types.ts";
import type { Packet } from "../wire/packet.ts";

/** Maximum concurrent indirect pings on behalf of other members. */
const maxRelays = 1_024;

/** Listener for the ack of a ping. */
export interface AnswerListener {
  readonly member: Member;
  readonly onAnswer: (byStream: boolean, nowMs: number) => void;
}

/** Listener for the outcome of a connection attempt. */
export interface StreamListener {
  readonly onOpened: (nowMs: number) => void;
  readonly onFailed: (reason: StreamFailure, nowMs: number) => void;
}

export interface PingerEvents {
  /** Called with the hash of a peer's member list, from its ack. `quietRounds`: gossip rounds since it changed. */
  viewReceived(member: Member, hashHigh: number, hashLow: number, quietRounds: number, nowMs: number): void;
  /** Called on a ping from another process with this node's id and restart counter. This node then raises its own. */
  duplicateFound(): void;
}

export class Pinger {
  /** Number of pings that reached this node. Peers send them to its advertised address, unlike their replies. */
  pingsReceived = 0;
  readonly #node: Node;
  readonly #events: PingerEvents;
  readonly #awaited = new Map<number, AnswerListener>();
  readonly #streamListeners = new Map<string, StreamListener[]>();
  #relays = 0;

  constructor(node: Node, events: PingerEvents) {
    this.#node = node;
    this.#events = events;
  }

  /** Registers the listener for the ack with this sequence number. */
  awaitAnswer(sequence: number, awaited: AnswerListener): void {
    this.#awaited.set(sequence, awaited);
  }

  stopAwaiting(sequence: number): void {
    this.#awaited.delete(sequence);
  }

  /** Pings by datagram. A suspect also receives the suspicion, so that it can refute (Lifeguard's buddy system). */
  ping(member: Member, sequence: number): void {
    const node = this.#node;
    const writer = node.beginDatagram();
    this.writeAccusation(writer, member);
    this.writePing(writer, MessageType.ping, member, sequence);
    node.endDatagram(member.address, member.salt);
  }

  /** Pings a member over TCP. `fresh` forces a new connection. */
  streamPing(member: Member, sequence: number, fresh: boolean): void {
    const node = this.#node;
    const writer = node.beginStream();
    this.writeAccusation(writer, member);
    this.writePing(writer, MessageType.streamPing, member, sequence);
    node.endStream(member.address, member.salt, fresh);
  }

  /**
   * Verifies over a stream that the process at the member's address is still that member. Sends no updates, because the
   * process may belong to another cluster.
   */
  verifyIdentity(member: Member, sequence: number): void {
    const node = this.#node;
    const writer = node.beginStream();
    this.writePing(writer, MessageType.streamPing, member, sequence);
    node.endStream(member.address, member.salt, false);
  }

  writeAccusation(writer: Writer, member: Member): void {
    if (member.rank !== Rank.alive) this.#node.writeMember(writer, member);
  }

  writePing(writer: Writer, type: number, member: Member, sequence: number): void {
    const start = beginMessage(writer, type);
    writer.u32(sequence);
    writeTag(writer, member);
    this.#writeOwnView(writer);
    endMessage(writer, start);
  }

  /** Adds this node's identity and its member list's checksum and age to a ping or ack, for peers to compare. */
  #writeOwnView(writer: Writer): void {
    const node = this.#node;
    const table = node.table;
    writeTag(writer, node.self);
    writer.u32(table.hashHigh);
    writer.u32(table.hashLow);
    writer.u8(Math.min(255, Math.floor((node.nowMs - table.changedMs) / node.timing.gossipIntervalMs)));
  }

  /** Acknowledges a received ping. Returns false if the ping is meant for a previous process at this address. */
  onPing(reader: Reader, { from, byStream, receivedBytes, salt }: Packet): boolean {
    const node = this.#node;
    const sequence = reader.u32();
    const tagHigh = reader.i32();
    const tagLow = reader.i32();
    const sender = node.table.byTag(reader.i32(), reader.i32());
    reader.skip(9); // the sender's view, which is compared only for acks
    if (!reader.ok || node.observer) return true;
    if (tagHigh !== node.self.tagHigh || tagLow !== node.self.tagLow) return false;
    this.pingsReceived++;
    const writer = byStream ? node.beginStream() : node.beginDatagram();
    // Notify a sender that is suspect or dead in this view, so that it refutes. Stream pings are rare and always get
    // the sender's known state: two processes with the same id and generation differ only in their addresses.
    const known = sender !== undefined && (node.envelope.salt !== undefined || sender.address === from);
    if (sender !== undefined && (byStream || (known && sender.rank !== Rank.alive))) node.writeMember(writer, sender);
    if (byStream) node.writeMember(writer, node.self);
    const start = beginMessage(writer, byStream ? MessageType.streamAck : MessageType.ack);
    writer.u32(sequence);
    this.#writeOwnView(writer);
    endMessage(writer, start);
    if (byStream) node.endStream(from, salt, false);
    else if (known) node.endDatagram(from, salt);
    else node.endDatagram(from, salt, Math.min(receivedBytes, node.timing.maxDatagramBytes));
    if (sender === node.self) this.#events.duplicateFound();
    return true;
  }

  onAck(reader: Reader, { byStream, nowMs }: Packet): void {
    const sequence = reader.u32();
    const tagHigh = reader.i32();
    const tagLow = reader.i32();
    const hashHigh = reader.i32();
    const hashLow = reader.i32();
    const quiet = reader.u8();
    if (!reader.ok) return;
    const awaited = this.#awaited.get(sequence);
    if (awaited === undefined) return;
    const asked = awaited.member;
    const sender =
      asked.tagHigh === tagHigh && asked.tagLow === tagLow ? asked : this.#node.table.byTag(tagHigh, tagLow);
    awaited.onAnswer(byStream, nowMs);
    if (sender !== undefined && sender.live) this.#events.viewReceived(sender, hashHigh, hashLow, quiet, nowMs);
  }

  /** Handles a ping-req: pings the target and relays its ack, or sends a nack on timeout. */
  onPingRequest(reader: Reader, { from, salt, nowMs }: Packet): void {
    const node = this.#node;
    const requestSequence = reader.u32();
    const target = node.table.byTag(reader.i32(), reader.i32());
    const sender = node.table.byTag(reader.i32(), reader.i32());
    const waitMs = reader.u16();
    // Only members may make this node send to a third party.
    if (!reader.ok || sender === undefined || !sender.live || target === undefined || node.observer) return;
    if (this.#relays >= maxRelays) return;
    const sequence = node.nextSequence();
    const deadline = new Deadline(() => {
      done();
      this.#answerRequest(MessageType.nack, requestSequence, from, salt, undefined);
    }, false);
    const done = (): void => {
      this.#relays--;
      this.#awaited.delete(sequence);
      node.heap.cancel(deadline);
    };
    this.#relays++;
    this.awaitAnswer(sequence, {
      member: target,
      onAnswer: () => {
        done();
        this.#answerRequest(MessageType.ack, requestSequence, from, salt, target);
      },
    });
    this.ping(target, sequence);
    node.heap.set(deadline, nowMs + waitMs);
  }

  #answerRequest(
    type: number,
    sequence: number,
    to: string,
    salt: Uint8Array | undefined,
    target: Member | undefined,
  ): void {
    const node = this.#node;
    const writer = node.beginDatagram();
    // If the target has refuted a suspicion, the requester gets its new incarnation with the ack.
    if (target !== undefined && target.incarnation > 0) node.writeMember(writer, target);
    const start = beginMessage(writer, type);
    writer.u32(sequence);
    if (type === MessageType.ack) this.#writeOwnView(writer);
    endMessage(writer, start);
    node.endDatagram(to, salt);
  }

  /** Registers a listener for the connection attempt just made to `address`. */
  addStreamListener(address: string, listener: StreamListener): void {
    const waiting = this.#streamListeners.get(address);
    if (waiting === undefined) this.#streamListeners.set(address, [listener]);
    else if (waiting.length < 16) waiting.push(listener);
  }

  removeStreamListener(address: string, listener: StreamListener): void {
    const waiting = this.#streamListeners.get(address);
    const at = waiting?.indexOf(listener) ?? -1;
    if (waiting === undefined || at < 0) return;
    waiting.splice(at, 1);
    if (waiting.length === 0) this.#streamListeners.delete(address);
  }

  onStreamOpened(address: string, nowMs: number): void {
    const waiting = this.#streamListeners.get(address);
    this.#streamListeners.delete(address);
    for (const listener of waiting ?? []) listener.onOpened(nowMs);
  }

  /** Notifies the listeners of a TCP connection to `address` that it failed. Returns whether there were any. */
  onStreamFailed(address: string, reason: StreamFailure, nowMs: number): boolean {
    const waiting = this.#streamListeners.get(address);
    this.#streamListeners.delete(address);
    for (const listener of waiting ?? []) listener.onFailed(reason, nowMs);
    return waiting !== undefined;
  }
}
