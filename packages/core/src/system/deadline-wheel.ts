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

/** Something with a deadline, such as a call. The `wheel…` fields belong to the wheel while the entry is in it. */
export interface WheelEntry {
  /** When {@link onDeadline} is due, on the wheel's clock. */
  readonly deadlineMs: number;
  /** The entry's current slot; undefined while it is not in the wheel. */
  wheelSlot: WheelSlot | undefined;
  wheelNext: WheelEntry | undefined;
  wheelPrevious: WheelEntry | undefined;
  /** The deadline passed; the entry is out of the wheel. Must not throw. */
  onDeadline(): void;
}

/** The list of entries of one slot. */
export interface WheelSlot {
  first: WheelEntry | undefined;
}

const slotCount = 256;
const slotMask = slotCount - 1;
/**
 * Ticks (milliseconds) per slot, by ring. Ticks are divided by these and not shifted, since after 25 days they have
 * more than 31 bits.
 */
const slotTicks = [1, slotCount, slotCount * slotCount] as const;
const outermost = slotTicks.length - 1;
/**
 * How far the outermost ring reaches, in ticks: about 4.6 hours. Entries with later deadlines wait in its last slot.
 */
const horizonTicks = (slotCount - 1) * slotTicks[2];
/** Longest delay of a timer, in milliseconds: the 32-bit limit of most systems. */
const maxDelayMs = 0x7fff_ffff;
/** If the timer is later than this, in milliseconds, the process was stalled. */
const stallMs = 10;
/**
 * Wait after a stall, in milliseconds, since on a busy machine the kernel needs time too to deliver what came
 * meanwhile.
 */
const stallGraceMs = 5;

/** Most entries that expire per event loop turn. Thousands may share a deadline, and each takes microseconds. */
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
  /** Slots are made when they are first used: a client with few calls needs few of the 768. */
  readonly #rings: readonly (WheelSlot | undefined)[][] = [[], [], []];
  /** The wheel's present: all entries due up to this tick have expired. */
  #tick = 0;
  /** How many entries may still expire in this turn of the event loop. */
  #expiring = 0;
  /** The tick that the timer is set for; Infinity if none is set. */
  #armedTick = Number.POSITIVE_INFINITY;
  /** When the timer should fire, on the clock. */
  #dueMs = 0;
  #disarm: (() => void) | undefined;
  #size = 0;
  /**
   * Deadline, slot and tick of the newest entry. The next one often has the same deadline, and then goes to the same
   * slot.
   */
  #lastMs = Number.NaN;
  #lastSlot: WheelSlot = { first: undefined };
  #lastTick = 0;

  constructor(options: DeadlineWheelOptions) {
    this.#clock = options.clock;
    // A whole number, so that ticks and times convert without rounding errors.
    this.#originMs = Math.floor(options.clock.now());
  }

  /** Entries in the wheel. */
  get size(): number {
    return this.#size;
  }

  /**
   * Adds an entry. Does nothing for a deadline of Infinity; one in the past expires soon, but not before this returns.
   * Reads the clock only if the timer must be set. So the wheel may be behind the real time, and put the entry into an
   * outer ring, from where it moves inwards.
   */
  add(entry: WheelEntry): void {
    if (entry.wheelSlot !== undefined) this.remove(entry);
    if (entry.deadlineMs === Number.POSITIVE_INFINITY) return;
    if (entry.deadlineMs === this.#lastMs) link(this.#lastSlot, entry);
    else this.#lastTick = this.#place(entry);
    this.#size++;
    if (this.#lastTick < this.#armedTick) this.#arm(this.#lastTick);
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

  /** All entries, in no order. Takes time for each. */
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

  /** Puts the entry into a slot. Returns the tick at which that slot must be visited. */
  #place(entry: WheelEntry): number {
    const now = this.#tick;
    const due = Math.max(Math.ceil(entry.deadlineMs - this.#originMs), now + 1);
    const tick = Math.min(due, now + horizonTicks);
    let level = 0;
    // A ring holds the next 255 of its slots; the current one must stay empty.
    while (level < outermost && slotIndex(level, tick) - slotIndex(level, now) >= slotCount) level++;
    const index = slotIndex(level, tick);
    this.#lastMs = entry.deadlineMs;
    this.#lastSlot = this.#slot(level, index);
    link(this.#lastSlot, entry);
    return index * (slotTicks[level] as number);
  }

  #arm(tick: number): void {
    this.#disarm?.();
    this.#armedTick = tick;
    const nowMs = this.#clock.now();
    const delayMs = Math.min(maxDelayMs, Math.ceil(Math.max(0, tick + this.#originMs - nowMs)));
    this.#dueMs = nowMs + delayMs;
    this.#disarm = this.#clock.after(delayMs, () => this.#fired(), { background: true });
  }

  /** The timer fired. Lets sockets be read before any entry expires. */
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
      this.#moveTo(next);
      this.#visit(next);
    }
    if (this.#expiring === 0) {
      this.#armedTick = Number.NEGATIVE_INFINITY;
      return this.#advanceNextTurn();
    }
    this.#moveTo(Math.max(this.#tick, target));
    if (this.#size === 0) return;
    const next = this.#nextTick();
    if (next < this.#armedTick) this.#arm(next);
  }

  #moveTo(tick: number): void {
    this.#tick = tick;
    this.#lastMs = Number.NaN;
  }

  /** Moves the entries of outer slots that begin at this tick inwards, then expires those that are due. */
  #visit(tick: number): void {
    for (let level = outermost; level > 0; level--) {
      if (tick % (slotTicks[level] as number) === 0) this.#cascade(this.#slot(level, slotIndex(level, tick)));
    }
    this.#expire();
  }

  /** Expires the entries of the present tick, or as many as this turn may. */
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

  /** The next tick at which a slot with entries must be visited; Infinity if there is none. */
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
 * Adds the entry as the second of the list. As the first it would be stored in the slot, an old object, and V8's write
 * barrier has extra work for each old object that gets a reference to a young one.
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
