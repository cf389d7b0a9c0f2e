const initialSlots = 16;
const maxSlots = 4096;

/** The id of a call or stream on its connection. */
export type CallId = number | bigint;

/**
 * The open calls or streams of a connection, by id. Ids increase, so a ring buffer finds them faster than a map. An
 * entry moves to a map if it is still open when the ring wraps around. Entries with `bigint` ids are always in the map.
 * The table reads no property of an entry, which keeps it monomorphic when several protocols share a process.
 */
export class CallTable<T> {
  count = 0;
  readonly #shift: number;
  #slots: (T | undefined)[] = filled(initialSlots, undefined);
  #ids: number[] = filled(initialSlots, 0);
  #newestSlot = 0;
  #overflow: Map<CallId, T> | undefined = undefined;

  /** Creates an empty call table. @param step the difference between consecutive ids: 2 for HTTP/2 */
  constructor(step: 1 | 2 = 1) {
    this.#shift = step - 1;
  }

  get(id: CallId): T | undefined {
    const slot = this.#find(id);
    return slot >= 0 ? this.#slots[slot] : this.#overflow?.get(id);
  }

  /** Adds an entry. The id must not be in the table. */
  add(id: CallId, entry: T): void {
    this.count++;
    if (typeof id === "bigint") return this.#spill(id, entry);
    if (this.count * 2 > this.#slots.length && this.#slots.length < maxSlots) this.#grow();
    this.#place(id, entry);
  }

  /** Removes and returns an entry; undefined if the id is not in the table. */
  take(id: CallId): T | undefined {
    const slot = this.#find(id);
    if (slot < 0) return this.#takeSpilled(id);
    const entry = this.#slots[slot];
    this.#slots[slot] = undefined;
    this.count--;
    return entry;
  }

  /** A snapshot of the entries, oldest first. */
  all(): T[] {
    const next = this.#newestSlot + 1;
    const entries = [...(this.#overflow?.values() ?? []), ...this.#slots.slice(next), ...this.#slots.slice(0, next)];
    return entries.filter((entry) => entry !== undefined);
  }

  /** Returns the ring buffer index of the call with this id, or -1 if the call is not in the ring. */
  #find(id: CallId): number {
    if (typeof id === "bigint") return -1;
    const slot = (id >>> this.#shift) & (this.#slots.length - 1);
    return this.#ids[slot] === id && this.#slots[slot] !== undefined ? slot : -1;
  }

  #place(id: number, entry: T): void {
    const slot = (this.#newestSlot = (id >>> this.#shift) & (this.#slots.length - 1));
    const older = this.#slots[slot];
    if (older !== undefined) this.#spill(this.#ids[slot] as number, older);
    this.#slots[slot] = entry;
    this.#ids[slot] = id;
  }

  #spill(id: CallId, entry: T): void {
    (this.#overflow ??= new Map()).set(id, entry);
  }

  #takeSpilled(id: CallId): T | undefined {
    const entry = this.#overflow?.get(id);
    if (entry === undefined) return undefined;
    this.#overflow?.delete(id);
    this.count--;
    return entry;
  }

  #grow(): void {
    const slots = this.#slots;
    const ids = this.#ids;
    this.#slots = filled(slots.length * 2, undefined);
    this.#ids = filled(slots.length * 2, 0);
    for (const [slot, entry] of slots.entries()) if (entry !== undefined) this.#place(ids[slot] as number, entry);
  }
}

/** Creates an array filled with `value`. V8 reads an array without holes faster. */
function filled<V>(length: number, value: V): V[] {
  return Array.from({ length }, () => value);
}
