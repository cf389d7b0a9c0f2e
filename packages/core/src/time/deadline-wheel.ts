import type { Clock } from "./clock.ts";

/*
 * A hierarchical timing wheel (Varghese and Lauck, 1987): three rings of 256 slots, of 1 ms, 256 ms and 65.5 s each. An
 * entry is put into the innermost ring that reaches its deadline; when time reaches a slot of an outer ring, its
 * entries move inwards. Adding and removing are O(1): the slots are intrusive linked lists, whose links are fields of
 * the entries, so nothing is allocated.
 *
 * One timer serves all entries. It is set for the next slot that has any, and is not changed when an entry is removed:
 * under load thousands of calls begin and end between two firings.
 */

/** An object with a deadline, such as a call, in a timer wheel. Only the wheel may change the `wheel…` fields. */
export interface WheelEntry {
  /** The time at which {@link onDeadline} is due, in milliseconds on the timer wheel's clock. */
  readonly deadlineMs: number;
  /** The timer wheel bucket that holds this entry; undefined while the entry is not in the wheel. */
  wheelSlot: WheelSlot | undefined;
  wheelNext: WheelEntry | undefined;
  wheelPrevious: WheelEntry | undefined;
  /** Called when the deadline has passed, after the entry was removed from the timer wheel. Must not throw. */
  onDeadline(): void;
}

/** One bucket of a timer wheel: a linked list of the entries that are due in the same time interval. */
export interface WheelSlot {
  first: WheelEntry | undefined;
}

/** Buckets per level. The constants below repeat the number, since a bundler keeps an unused product of constants. */
const slotCount = 256;
const slotMask = slotCount - 1;
/**
 * Milliseconds (ticks) that one bucket covers, for each level of the hierarchical timer wheel. Ticks are divided by
 * these values and not shifted, since after 25 days they have more than 31 bits.
 */
const slotTicks = [1, 256, 256 * 256] as const;
const outermost = 2;
/**
 * How far ahead the timer wheel reaches, in milliseconds: about 4.6 hours. Entries with later deadlines wait in the
 * last bucket of the coarsest level.
 */
const horizonTicks = 255 * 256 * 256;
/** A timer that fires more than this many milliseconds late means that the process was stalled. */
const stallMs = 10;
/**
 * Extra delay before deadlines expire after a process stall, in milliseconds. On a busy machine the kernel needs time
 * to deliver the replies that arrived during the stall.
 */
const stallGraceMs = 5;

/** Most deadlines that expire per event loop iteration. Thousands may be due at once, and each takes microseconds. */
const maxPerTurn = 128;

/** Options of {@link DeadlineWheel}. */
export interface DeadlineWheelOptions {
  readonly clock: Clock;
}

/**
 * A timer wheel that tracks many deadlines with one timer, to 1 ms and never early. The timer does not keep the process
 * alive.
 *
 * Entries expire one event loop turn after the timer fires, or slightly later if it fired late. Timers run before
 * socket reads, and a reply that is already in a socket must win over the deadline.
 */
export class DeadlineWheel {
  readonly #clock: Clock;
  readonly #originMs: number;
  /** The timer wheel's three levels of 256 buckets. Buckets are created on first use, since few are usually needed. */
  readonly #rings: readonly (WheelSlot | undefined)[][] = [[], [], []];
  /** The timer wheel's current time, in milliseconds since its creation. All entries due by then have expired. */
  #tick = 0;
  /** How many more deadlines may expire in the current event loop iteration. */
  #expiring = 0;
  /** The wheel time, in milliseconds since its creation, that the timer is set for; Infinity if none is set. */
  #armedTick = Number.POSITIVE_INFINITY;
  /** The clock time at which the timer should fire, to measure how late it fires. */
  #dueMs = 0;
  #disarm: (() => void) | undefined;
  #size = 0;

  constructor(options: DeadlineWheelOptions) {
    this.#clock = options.clock;
    // A whole number, so that ticks and times convert without rounding errors.
    this.#originMs = Math.floor(options.clock.now());
  }

  /** Number of entries in the timer wheel. */
  get size(): number {
    return this.#size;
  }

  /**
   * Schedules `entry.onDeadline` for the entry's deadline, replacing any earlier schedule. A deadline of Infinity is
   * ignored; a past deadline expires soon, but not synchronously.
   */
  add(entry: WheelEntry): void {
    // The clock is read only to set the timer, so the wheel's time may lag. The entry may then go to a coarser level
    // of the wheel, and moves to a finer level later.
    if (entry.wheelSlot !== undefined) this.remove(entry);
    if (entry.deadlineMs === Number.POSITIVE_INFINITY) return;
    const tick = this.#place(entry);
    this.#size++;
    if (tick < this.#armedTick) this.#arm(tick);
  }

  /** Removes an entry. Does nothing if it is not in the wheel. */
  remove(entry: WheelEntry): void {
    const slot = entry.wheelSlot;
    if (slot === undefined) return;
    const { wheelNext: next, wheelPrevious: previous } = entry;
    if (previous === undefined) slot.first = next;
    else previous.wheelNext = next;
    if (next !== undefined) next.wheelPrevious = previous;
    entry.wheelSlot = undefined;
    entry.wheelNext = undefined;
    entry.wheelPrevious = undefined;
    this.#size--;
  }

  /** Returns all entries of the timer wheel, in no particular order. Takes linear time. */
  entries(): WheelEntry[] {
    const entries: WheelEntry[] = [];
    for (const slot of this.#rings.flat()) {
      for (let entry = slot?.first; entry !== undefined; entry = entry.wheelNext) entries.push(entry);
    }
    return entries;
  }

  /**
   * Stops the timer and removes all entries without `onDeadline`. Calls `forgotten` with each. The wheel can be used
   * again.
   */
  clear(forgotten?: (entry: WheelEntry) => void): void {
    this.#disarm?.();
    this.#disarm = undefined;
    this.#armedTick = Number.POSITIVE_INFINITY;
    for (const slot of this.#rings.flat()) {
      for (let entry = slot?.first; entry !== undefined; entry = slot?.first) {
        this.remove(entry);
        forgotten?.(entry);
      }
    }
  }

  /** Puts the entry into the timer wheel bucket for its deadline. Returns the tick at which that bucket is due. */
  #place(entry: WheelEntry): number {
    const now = this.#tick;
    const due = Math.max(Math.ceil(entry.deadlineMs - this.#originMs), now + 1);
    const tick = Math.min(due, now + horizonTicks);
    let level = 0;
    // A ring holds the next 255 of its slots; the current one must stay empty.
    while (level < outermost && slotIndex(level, tick) - slotIndex(level, now) >= slotCount) level++;
    const index = slotIndex(level, tick);
    link(this.#slot(level, index), entry);
    return index * (slotTicks[level] as number);
  }

  #arm(tick: number): void {
    this.#disarm?.();
    this.#armedTick = tick;
    const nowMs = this.#clock.now();
    const delayMs = Math.ceil(Math.max(0, tick + this.#originMs - nowMs));
    this.#dueMs = nowMs + delayMs;
    this.#disarm = this.#clock.after(delayMs, () => this.#fired(), { background: true });
  }

  /** Timer callback. Expires deadlines only after sockets are read, so a reply that has arrived does not time out. */
  #fired(): void {
    const lateMs = this.#clock.now() - this.#dueMs;
    // So that `add` sets no timer until then.
    this.#armedTick = Number.NEGATIVE_INFINITY;
    if (lateMs < stallMs) this.#advanceNextTurn();
    else this.#disarm = this.#clock.after(stallGraceMs, () => this.#advanceNextTurn(), { background: true });
  }

  #advanceNextTurn(): void {
    this.#disarm = this.#clock.after(0, () => this.#advance(), { background: true });
  }

  #advance(): void {
    this.#disarm = undefined;
    this.#armedTick = Number.POSITIVE_INFINITY;
    const target = Math.floor(this.#clock.now() - this.#originMs);
    this.#expiring = maxPerTurn;
    // The previous turn may have left entries at this tick.
    this.#expire();
    while (this.#size > 0 && this.#expiring > 0) {
      const next = this.#nextTick();
      if (next > target) break;
      this.#tick = next;
      this.#visit(next);
    }
    if (this.#expiring === 0) {
      this.#armedTick = Number.NEGATIVE_INFINITY;
      return this.#advanceNextTurn();
    }
    this.#tick = Math.max(this.#tick, target);
    if (this.#size === 0) return;
    const next = this.#nextTick();
    if (next < this.#armedTick) this.#arm(next);
  }

  /** Processes one tick of the timer wheel: moves entries from coarser levels to finer, then expires those due. */
  #visit(tick: number): void {
    for (let level = outermost; level > 0; level--) {
      if (tick % (slotTicks[level] as number) === 0) this.#cascade(this.#slot(level, slotIndex(level, tick)));
    }
    this.#expire();
  }

  /** Calls `onDeadline` of the timer wheel entries that are due now, up to a limit per event loop iteration. */
  #expire(): void {
    const slot = this.#slot(0, this.#tick);
    for (let entry = slot.first; entry !== undefined && this.#expiring > 0; entry = slot.first) {
      this.#expiring--;
      this.remove(entry);
      entry.onDeadline();
    }
  }

  #cascade(slot: WheelSlot): void {
    let entry = slot.first;
    slot.first = undefined;
    while (entry !== undefined) {
      const next: WheelEntry | undefined = entry.wheelNext;
      const due = Math.ceil(entry.deadlineMs - this.#originMs);
      // Due at this tick: `#visit` comes to the innermost slot next.
      if (due <= this.#tick) link(this.#slot(0, this.#tick), entry);
      else this.#place(entry);
      entry = next;
    }
  }

  /** The next tick at which a non-empty bucket of the timer wheel is due; Infinity if there is none. */
  #nextTick(): number {
    let earliest = Number.POSITIVE_INFINITY;
    for (let level = 0; level <= outermost; level++) {
      const current = slotIndex(level, this.#tick);
      for (let step = 1; step < slotCount; step++) {
        if (this.#rings[level]?.[(current + step) & slotMask]?.first === undefined) continue;
        earliest = Math.min(earliest, (current + step) * (slotTicks[level] as number));
        break;
      }
    }
    return earliest;
  }

  #slot(level: number, index: number): WheelSlot {
    const ring = this.#rings[level] as (WheelSlot | undefined)[];
    return (ring[index & slotMask] ??= { first: undefined });
  }
}

function slotIndex(level: number, tick: number): number {
  return Math.floor(tick / (slotTicks[level] as number));
}

/**
 * Adds an entry to the linked list of a timer wheel bucket. It goes after the head, so that the long-lived bucket is
 * not modified: in V8, storing a new object in an old object causes extra work for the garbage collector.
 */
function link(slot: WheelSlot, entry: WheelEntry): void {
  const { first } = slot;
  const second = first?.wheelNext;
  entry.wheelSlot = slot;
  entry.wheelPrevious = first;
  entry.wheelNext = second;
  if (second !== undefined) second.wheelPrevious = entry;
  if (first === undefined) slot.first = entry;
  else first.wheelNext = entry;
}
