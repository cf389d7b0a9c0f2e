import type { SessionLimits } from "@pipit/core";
import { type BytePool, HeldBytes, ProtocolFault } from "@pipit/connection/unstable";
import { type RenewedWindow, WindowGrowth } from "./window-growth.ts";
import { initialLimits } from "../frames/constants.ts";

/*
 * Flow control for streamed items (specification, "Flow control"). Each item uses credit of its stream and of the
 * connection, and consuming the item returns the credit. This file only computes: the session sends the frames.
 */

/** The maximum credit that a peer may grant. More is a bug, or an attempt to overflow the arithmetic. */
const maxCredit = 2 ** 40;

/** Credit of one stream, in both directions. */
export interface StreamCredit extends RenewedWindow {
  /** Credit granted by the peer minus credit spent, not counting the initial window. May be negative. */
  sendBalance: number;
  /** Bytes of items that the peer may still send. */
  receiveCredit: number;
  /** The size of the receive window, to which `receiveCredit` is restored as items are consumed. */
  windowBytes: number;
  /** Consumed bytes for which the peer has not been given new credit yet. */
  unreleased: number;
  /** Bytes of items that were delivered and not yet consumed. */
  unconsumed: number;
}

/** The limits that flow control uses. */
export type FlowLimits = Pick<
  SessionLimits,
  "streamWindowBytes" | "maxStreamWindowBytes" | "connectionWindowBytes" | "maxProcessUnreadBytes"
>;

/** Credit of one connection, and the rules for that of its streams. */
export class FlowControl {
  /** Initial receive window of each stream. */
  readonly streamWindowBytes: number;
  readonly #maxStreamWindowBytes: number;
  readonly #windowBytes: number;
  /** Bytes of items that were delivered and not yet consumed. */
  readonly #unread: HeldBytes;
  readonly #maxUnreadBytes: number;
  /** The initial send window of each stream. Not stored per stream, since streams may open before the preface. */
  #firstSendCredit: number = initialLimits.streamWindowBytes;
  #sendCredit: number = initialLimits.connectionWindowBytes;
  #receiveCredit: number;
  #unreleased = 0;
  /** Created when half a window is first used, since most connections carry few items or none. */
  #growth: WindowGrowth | undefined;

  constructor(limits: FlowLimits, pool: BytePool) {
    this.#unread = new HeldBytes(pool);
    this.#maxUnreadBytes = limits.maxProcessUnreadBytes;
    this.streamWindowBytes = Math.max(initialLimits.streamWindowBytes, limits.streamWindowBytes);
    this.#maxStreamWindowBytes = limits.maxStreamWindowBytes;
    this.#windowBytes = Math.max(initialLimits.connectionWindowBytes, limits.connectionWindowBytes);
    this.#receiveCredit = this.#windowBytes;
  }

  // Sending.

  /** Applies the initial windows from the peer's preface. */
  onPeerWindows(streamWindowBytes: number, connectionWindowBytes: number): void {
    this.#firstSendCredit = Math.max(initialLimits.streamWindowBytes, streamWindowBytes);
    this.#sendCredit += Math.max(0, connectionWindowBytes - initialLimits.connectionWindowBytes);
  }

  /** Whether the connection has credit. */
  get hasCredit(): boolean {
    return this.#sendCredit > 0;
  }

  /** Whether the stream may send an item now. Any positive credit is enough; a larger item makes it negative. */
  maySend(stream: StreamCredit): boolean {
    return this.#firstSendCredit + stream.sendBalance > 0 && this.#sendCredit > 0;
  }

  /** An item was sent. */
  spend(stream: StreamCredit, bytes: number): void {
    stream.sendBalance -= bytes;
    this.#sendCredit -= bytes;
  }

  /** Refunds the credit of an item that was never sent. Returns whether that unblocks the connection. */
  takeBack(bytes: number): boolean {
    const had = this.hasCredit;
    this.#sendCredit += bytes;
    return !had && this.hasCredit;
  }

  /** The peer granted credit to a stream. @throws ProtocolFault if the credit overflows */
  onCredit(stream: StreamCredit, bytes: number): void {
    checkCredit(this.#firstSendCredit + stream.sendBalance, bytes);
    stream.sendBalance += bytes;
  }

  /** The peer granted connection credit. Returns whether that unblocks it. @throws ProtocolFault on overflow */
  onConnectionCredit(bytes: number): boolean {
    checkCredit(this.#sendCredit, bytes);
    return this.takeBack(bytes);
  }

  // Receiving.

  /** Charges a received item. @throws ProtocolFault if the peer had no credit */
  take(stream: StreamCredit, bytes: number): void {
    if (stream.receiveCredit <= 0 || this.#receiveCredit <= 0)
      throw new ProtocolFault("Stream item exceeds the flow-control window");
    stream.receiveCredit -= bytes;
    this.#receiveCredit -= bytes;
    stream.unconsumed += bytes;
    this.#unread.take(bytes);
  }

  /** Whether the process is above `maxProcessUnreadBytes` and this connection holds more than one stream window. */
  get holdsTooMuch(): boolean {
    return this.#unread.pool.heldBytes > this.#maxUnreadBytes && this.#unread.heldBytes > this.streamWindowBytes;
  }

  /** The connection has ended: its unread bytes no longer count for the process. */
  close(): void {
    this.#unread.close();
  }

  /** Charges an item for a stream that has ended. Returns the connection credit to grant; usually 0. */
  takeLate(bytes: number): number {
    this.#receiveCredit -= bytes;
    return this.#giveBack(bytes);
  }

  /** Counts consumed items; by default all of the stream's. Returns the connection credit to grant; usually 0. */
  consume(stream: StreamCredit, bytes: number = stream.unconsumed): number {
    const consumed = Math.min(bytes, stream.unconsumed);
    stream.unconsumed -= consumed;
    stream.unreleased += consumed;
    this.#unread.giveBack(consumed);
    return this.#giveBack(consumed);
  }

  /** Whether to give the peer new credit for a stream: when half of its window is used up. */
  isRenewalDue(stream: StreamCredit): boolean {
    return stream.unreleased * 2 >= stream.windowBytes;
  }

  /** Auto-tunes the windows before {@link renew}. Returns whether to send a ping that measures the round trip. */
  measure(stream: StreamCredit, nowMs: number): boolean {
    if (!this.#mayGrow()) return false;
    this.#growth ??= new WindowGrowth(this.streamWindowBytes, this.#maxStreamWindowBytes);
    return this.#growth.renew(stream, nowMs);
  }

  /** A ping that measures the round trip was answered. */
  onMeasured(nowMs: number): void {
    this.#growth?.onPong(nowMs);
  }

  /** Renews the window of a stream, at the current window size. Returns the credit to send. */
  renew(stream: StreamCredit): number {
    const grown = this.#growth?.windowBytes ?? 0;
    const windowBytes = grown > stream.windowBytes && this.#mayGrow() ? grown : stream.windowBytes;
    const credit = stream.unreleased + windowBytes - stream.windowBytes;
    stream.windowBytes = windowBytes;
    stream.unreleased = 0;
    stream.receiveCredit += credit;
    return credit;
  }

  /** Whether windows may grow: only while the process holds at most half of `maxProcessUnreadBytes`. */
  #mayGrow(): boolean {
    return this.#unread.pool.heldBytes * 2 <= this.#maxUnreadBytes;
  }

  /** Collects credit of the connection until it is a quarter of the window. Returns the credit to send, or 0. */
  #giveBack(bytes: number): number {
    this.#unreleased += bytes;
    if (this.#unreleased * 4 < this.#windowBytes) return 0;
    const credit = this.#unreleased;
    this.#unreleased = 0;
    this.#receiveCredit += credit;
    return credit;
  }
}

function checkCredit(credit: number, more: number): void {
  if (more > maxCredit || credit + more > maxCredit)
    throw new ProtocolFault(`Flow-control credit exceeds ${maxCredit} bytes`);
}
