const firstSlots = 16;
const maxSlots = 4096;

/** A call with its number on the connection. Numbers only grow. */
export interface Numbered {
  readonly number: number;
}

/**
 * The open calls of a connection. As their numbers only grow, a ring finds them faster than a map would. A call that is still open when the ring
 * has come round moves to a map.
 */
export class CallRing<C extends Numbered> {
  #slots: (C | undefined)[] = emptySlots(firstSlots);
  readonly #old = new Map<number, C>();
  count = 0;

  add(call: C): void {
    if (this.count * 2 >= this.#slots.length && this.#slots.length < maxSlots) this.#grow();
    this.count++;
    this.#place(call);
  }

  /** Removes the call with this number, and returns it; undefined if it is not open. */
  take(number: number): C | undefined {
    const slot = number & (this.#slots.length - 1);
    const call = this.#slots[slot];
    if (call !== undefined && call.number === number) {
      this.#slots[slot] = undefined;
      this.count--;
      return call;
    }
    const old = this.#old.size === 0 ? undefined : this.#old.get(number);
    if (old !== undefined) {
      this.#old.delete(number);
      this.count--;
    }
    return old;
  }

  /** A copy of the list of open calls. */
  all(): C[] {
    return [...this.#old.values(), ...this.#slots.filter((call) => call !== undefined)];
  }

  #place(call: C): void {
    const slot = call.number & (this.#slots.length - 1);
    const older = this.#slots[slot];
    if (older !== undefined) this.#old.set(older.number, older);
    this.#slots[slot] = call;
  }

  #grow(): void {
    const calls = this.all();
    this.#slots = emptySlots(this.#slots.length * 2);
    this.#old.clear();
    for (const call of calls.sort((a, b) => a.number - b.number)) this.#place(call);
  }
}

function emptySlots(count: number): undefined[] {
  return Array.from({ length: count }, () => undefined);
}
