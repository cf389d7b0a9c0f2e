import { defaultLimits, detached, type SessionLimits } from "@pipit/core";
import { heapStatistics, warn } from "@pipit/core/internal";

/*
 * The memory budget of the process, shared by all protocols. Each connection has an account. Receivers apply
 * backpressure when the budget is exhausted: they withhold credit, pause reading or delay decompression.
 *
 * - Fairness: a connection gets more only while it holds less than is free, so it leaves room for others.
 * - Progress: if partial messages have filled the budget, one reservation at a time is still granted.
 * - Replies have their own pool, because running calls may wait for the replies of nested calls.
 */

/** Bytes that a connection may hold even if the memory budget is exhausted, so that small calls never wait. */
const guaranteedBytes = 128 * 1024;

/**
 * Once half of the budget is used, a connection reserves at most this fraction of the rest ahead of time. Otherwise a
 * few slow senders would reserve everything for bytes that take minutes to arrive.
 */
const reservableFraction = 1 / 16;

/** The limits that a {@link MemoryAccount} uses. */
export type MemoryLimits = Pick<SessionLimits, "maxReassemblyBytes" | "maxProcessReassemblyBytes">;

/** A reservation of bytes in the process-wide memory budget, for a message that is received or decompressed. */
export interface Reservation {
  /** Whether the reserved memory may be used. False while the reservation waits, and after its release. */
  readonly isGranted: boolean;
  /** Returns the reserved bytes to the memory budget, or cancels the wait for them. Later invocations do nothing. */
  release(): void;
}

interface Request extends Reservation {
  isGranted: boolean;
  readonly bytes: number;
  readonly onGranted: () => void;
}

/** The memory totals of all connections on one side of the process: requests at servers, or replies at clients. */
class Pool {
  heldBytes = 0;
  /** The part of `heldBytes` that only the application can free: requests of running calls, and unread stream items. */
  retainedBytes = 0;
  /** The number of memory reservations that are granted and not yet released. */
  granted = 0;
  /** The connections' memory accounts that wait for a reservation, in round-robin order. */
  readonly waiting = new Set<MemoryAccount>();
  isWakeScheduled = false;
}

const pools = { server: /* @__PURE__ */ new Pool(), client: /* @__PURE__ */ new Pool() };

let defaultBytes: number | undefined;

/** The default memory budget of the process: 256 MiB, or a quarter of the heap limit if that is less. */
function defaultBudgetBytes(): number {
  defaultBytes ??= Math.min(defaultLimits.maxProcessReassemblyBytes, Math.floor(heapStatistics().limitBytes / 4));
  return defaultBytes;
}

/** One connection's part of the memory budget of the process. */
export class MemoryAccount {
  readonly #limits: MemoryLimits;
  readonly #pool: Pool;
  /** Bytes that the connection holds in the memory budget for partial messages and granted reservations. */
  #bufferedBytes = 0;
  /** Bytes of granted reservations. */
  #reservedBytes = 0;
  #unreadBytes = 0;
  #runningBytes = 0;
  /** The connection's memory reservations that are not granted yet, in order of arrival. Created on demand. */
  #waiting: Set<Request> | undefined;
  #granted = 0;
  #closed = false;

  constructor(limits: MemoryLimits, side: "client" | "server") {
    this.#limits = limits;
    this.#pool = pools[side];
  }

  /** The size of the process-wide memory budget, in bytes. */
  get limitBytes(): number {
    const bytes = this.#limits.maxProcessReassemblyBytes;
    return bytes === defaultLimits.maxProcessReassemblyBytes ? defaultBudgetBytes() : bytes;
  }

  /** Most total bytes of partly received messages on this connection, for protocols that cannot delay the sender. */
  get maxPartialBytes(): number {
    const bytes = this.#limits.maxReassemblyBytes;
    return bytes === defaultLimits.maxReassemblyBytes ? Math.max(bytes, this.limitBytes) : bytes;
  }

  get heldBytes(): number {
    return this.#bufferedBytes + this.#unreadBytes + this.#runningBytes;
  }

  /** Whether the connection has used up its share of the budget, so that the peer must be slowed down. */
  get isExhausted(): boolean {
    return this.heldBytes > guaranteedBytes && !this.#hasShare();
  }

  /** Whether any connection is waiting for a reservation in the process-wide memory budget. */
  get isContended(): boolean {
    return this.#pool.waiting.size > 0;
  }

  /** Whether all connections together hold more than twice the process-wide memory budget. */
  get isOverdrawn(): boolean {
    return this.#pool.heldBytes > 2 * this.limitBytes;
  }

  /** Whether the peer may start a message of `bytes` while other messages totalling `begunBytes` are incomplete. */
  mayBegin(begunBytes: number, bytes: number): boolean {
    if (begunBytes === 0 && this.#limits.maxReassemblyBytes === defaultLimits.maxReassemblyBytes) return true;
    return begunBytes + bytes <= this.maxPartialBytes;
  }

  /**
   * Whether buffering `bytes` more of replies would exceed a `maxProcessReassemblyBytes` that the user set on a client.
   * Clients do not pause reading, so they need this check.
   */
  exceedsReplyLimit(bytes: number): boolean {
    const max = this.#limits.maxProcessReassemblyBytes;
    const isSet = this.#pool === pools.client && max !== defaultLimits.maxProcessReassemblyBytes;
    return isSet && this.#pool.heldBytes + bytes > max;
  }

  /** Charges received, buffered bytes to the memory budget, even if the budget is exhausted. */
  take(bytes: number): void {
    if (this.#closed) return;
    this.#bufferedBytes += bytes;
    this.#add(bytes, 0);
  }

  giveBack(bytes: number): void {
    this.take(-bytes);
  }

  /** Charges unread stream items to the memory budget. Not at clients, where a slow reader would block other calls. */
  takeUnread(bytes: number): void {
    if (this.#closed || this.#pool === pools.client) return;
    this.#unreadBytes += bytes;
    this.#add(bytes, bytes);
  }

  giveBackUnread(bytes: number): void {
    this.takeUnread(-bytes);
  }

  /** Charges the request of a queued or running call to the memory budget. */
  startCall(bytes: number): void {
    this.#runningBytes += bytes;
    this.#add(bytes, bytes);
  }

  endCall(bytes: number): void {
    this.startCall(-bytes);
  }

  /**
   * Reserves `bytes` of the memory budget, now or once they are free. The holder of a granted reservation must be able
   * to finish without waiting for another one.
   * @param onGranted runs later if the reservation is not granted at once
   */
  reserve(bytes: number, onGranted: () => void): Reservation {
    const request: Request = { isGranted: false, bytes, onGranted, release: () => this.#release(request) };
    if (this.#closed) return request;
    const isFirst = this.#waiting === undefined || this.#waiting.size === 0;
    // While others wait for bytes that were just freed, a new reservation must not overtake them.
    if (this.#isGuaranteed(bytes) || (isFirst && !this.#pool.isWakeScheduled && this.#mayGrant())) this.#grant(request);
    else {
      (this.#waiting ??= new Set()).add(request);
      this.#pool.waiting.add(this);
    }
    return request;
  }

  /** Returns a closed connection's bytes to the memory budget, except requests of running calls, which outlive it. */
  close(): void {
    if (this.#closed) return;
    this.giveBack(this.#bufferedBytes);
    this.giveBackUnread(this.#unreadBytes);
    this.#closed = true;
    this.#pool.granted -= this.#granted;
    this.#pool.waiting.delete(this);
    this.#waiting = undefined;
    this.#scheduleWake();
  }

  #hasShare(): boolean {
    return this.heldBytes < this.limitBytes - this.#pool.heldBytes;
  }

  #isGuaranteed(bytes: number): boolean {
    return this.heldBytes + bytes <= guaranteedBytes;
  }

  #mayGrant(): boolean {
    if (this.#granted > 0 && this.#bufferedBytes >= this.maxPartialBytes) return false;
    const freeBytes = this.limitBytes - this.#pool.heldBytes;
    const isScarce = freeBytes < this.limitBytes / 2;
    if (this.#granted > 0 && isScarce && this.#reservedBytes > freeBytes * reservableFraction) return false;
    if (this.#hasShare()) return true;
    const { granted, retainedBytes } = this.#pool;
    const ownBytes = this.#unreadBytes + this.#runningBytes;
    return granted === 0 && retainedBytes + ownBytes <= this.limitBytes;
  }

  #grant(request: Request): void {
    request.isGranted = true;
    this.#granted++;
    this.#pool.granted++;
    this.#reservedBytes += request.bytes;
    this.take(request.bytes);
  }

  #release(request: Request): void {
    const { isGranted } = request;
    request.isGranted = false;
    if (this.#closed) return;
    if (isGranted) {
      this.#granted--;
      this.#pool.granted--;
      this.#reservedBytes -= request.bytes;
      this.giveBack(request.bytes);
    } else if (this.#waiting?.delete(request) === true && this.#waiting.size === 0) this.#pool.waiting.delete(this);
    this.#scheduleWake();
  }

  #add(bytes: number, retainedBytes: number): void {
    this.#pool.heldBytes += bytes;
    this.#pool.retainedBytes += retainedBytes;
    if (bytes < 0) this.#scheduleWake();
  }

  /** Grants waiting memory reservations in a microtask, since bytes are often freed while a frame is being parsed. */
  #scheduleWake(): void {
    const pool = this.#pool;
    if (pool.isWakeScheduled || pool.waiting.size === 0) return;
    pool.isWakeScheduled = true;
    detached(() => void Promise.resolve().then(() => MemoryAccount.#wake(pool)));
  }

  static #wake(pool: Pool): void {
    const granted: Request[] = [];
    // An account that is added again comes last, and this loop visits it again.
    for (const account of pool.waiting) {
      const waiting = account.#waiting;
      const request = waiting?.values().next().value;
      if (waiting === undefined || request === undefined) continue;
      if (!account.#isGuaranteed(request.bytes) && !account.#mayGrant()) continue;
      waiting.delete(request);
      pool.waiting.delete(account);
      if (waiting.size > 0) pool.waiting.add(account);
      account.#grant(request);
      granted.push(request);
    }
    pool.isWakeScheduled = false;
    for (const request of granted) {
      try {
        if (request.isGranted) request.onGranted();
      } catch (error) {
        // One connection's failure must not leave the others waiting.
        warn(error);
      }
    }
  }
}
