import type { SessionLimits } from "@pipit/core";
import { type BytePool, HeldBytes, ProtocolFault } from "@pipit/connection/unstable";
import { type RenewedWindow, WindowGrowth } from "./window-growth.ts";
import { initialLimits } from "../frames/wire.ts";

/*
 * Flow control for items (wire protocol, section "Flow control"). Each item takes its size from the credit of its stream and from that of
 * the connection; credit is given back as items are consumed. This file only computes: the session sends the frames.
 */

/** Largest credit that a peer may give. More would be a mistake, or an attempt to break our arithmetic. */
const maxCredit = 2 ** 40;

/** Credit of one stream, in both directions. */
export interface StreamCredit extends RenewedWindow {
  /** Credit that the peer has given minus what was spent, without the initial window that every stream has. May be negative. */
  sendBalance: number;
  /** Bytes of items that the peer may still send. */
  receiveCredit: number;
  /** Size of the receive window: what `receiveCredit` is renewed to as items are consumed. */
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
  readonly #mostStreamWindowBytes: number;
  readonly #windowBytes: number;
  /** Bytes of items that were delivered and not yet consumed. */
  readonly #unread: HeldBytes;
  readonly #mostUnreadBytes: number;
  /** Initial send window of each stream. Kept here and not per stream, since streams may be open before the peer's preface tells it. */
  #firstSendCredit: number = initialLimits.streamWindowBytes;
  #sendCredit: number = initialLimits.connectionWindowBytes;
  #receiveCredit: number;
  #unreleased = 0;
  /** Made when half a window is first used up, since most connections carry few items or none. */
  #growth: WindowGrowth | undefined;

  constructor(limits: FlowLimits, pool: BytePool) {
    this.#unread = new HeldBytes(pool);
    this.#mostUnreadBytes = limits.maxProcessUnreadBytes;
    this.streamWindowBytes = Math.max(initialLimits.streamWindowBytes, limits.streamWindowBytes);
    this.#mostStreamWindowBytes = limits.maxStreamWindowBytes;
    this.#windowBytes = Math.max(initialLimits.connectionWindowBytes, limits.connectionWindowBytes);
    this.#receiveCredit = this.#windowBytes;
  }

  // Sending.

  /** The peer's preface tells its initial windows. */
  onPeerWindows(streamWindowBytes: number, connectionWindowBytes: number): void {
    this.#firstSendCredit = Math.max(initialLimits.streamWindowBytes, streamWindowBytes);
    this.#sendCredit += Math.max(0, connectionWindowBytes - initialLimits.connectionWindowBytes);
  }

  /** Whether the connection has credit. */
  get hasCredit(): boolean {
    return this.#sendCredit > 0;
  }

  /** Whether an item may be sent on the stream now. Any credit is enough: the item may be larger, and credit then becomes negative. */
  maySend(stream: StreamCredit): boolean {
    return this.#firstSendCredit + stream.sendBalance > 0 && this.#sendCredit > 0;
  }

  /** An item was sent. */
  spend(stream: StreamCredit, bytes: number): void {
    stream.sendBalance -= bytes;
    this.#sendCredit -= bytes;
  }

  /** Takes back the credit of an item that was never sent, as its stream has ended. Returns whether the connection has credit again. */
  takeBack(bytes: number): boolean {
    const had = this.hasCredit;
    this.#sendCredit += bytes;
    return !had && this.hasCredit;
  }

  /** The peer gave credit to a stream. @throws ProtocolFault when it is too much */
  onCredit(stream: StreamCredit, bytes: number): void {
    checkCredit(this.#firstSendCredit + stream.sendBalance, bytes);
    stream.sendBalance += bytes;
  }

  /** The peer gave credit to the connection. Returns whether it has credit again. @throws ProtocolFault when it is too much */
  onConnectionCredit(bytes: number): boolean {
    checkCredit(this.#sendCredit, bytes);
    return this.takeBack(bytes);
  }

  // Receiving.

  /** An item came. @throws ProtocolFault when the peer had no credit */
  take(stream: StreamCredit, bytes: number): void {
    if (stream.receiveCredit <= 0 || this.#receiveCredit <= 0) throw new ProtocolFault("Item beyond the window");
    stream.receiveCredit -= bytes;
    this.#receiveCredit -= bytes;
    stream.unconsumed += bytes;
    this.#unread.take(bytes);
  }

  /** Whether the last item must be refused: the process holds too many unread bytes, and this connection more than one stream's window. */
  get holdsTooMuch(): boolean {
    return this.#unread.pool.heldBytes > this.#mostUnreadBytes && this.#unread.heldBytes > this.streamWindowBytes;
  }

  /** The connection has ended: its unread bytes no longer count for the process. */
  close(): void {
    this.#unread.close();
  }

  /** An item came for a stream that has ended. Returns credit to send for the connection; mostly 0. */
  takeLate(bytes: number): number {
    this.#receiveCredit -= bytes;
    return this.#giveBack(bytes);
  }

  /** Items were consumed; by default all of the stream, since it has ended. Returns credit to send for the connection; mostly 0. */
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

  /** Called before {@link renew}: decides whether windows grow. Returns whether to send a ping that measures the round trip. */
  measure(stream: StreamCredit, nowMs: number): boolean {
    if (!this.#mayGrow()) return false;
    this.#growth ??= new WindowGrowth(this.streamWindowBytes, this.#mostStreamWindowBytes);
    return this.#growth.renew(stream, nowMs);
  }

  /** A measuring ping came back. */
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

  /** Whether windows may grow: while the process holds at most half of the unread bytes that it may. */
  #mayGrow(): boolean {
    return this.#unread.pool.heldBytes * 2 <= this.#mostUnreadBytes;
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
  if (more > maxCredit || credit + more > maxCredit) throw new ProtocolFault(`Credit beyond ${maxCredit} bytes`);
}
