import type { SessionStream } from "./messages/stream-state.ts";
import { generationMask, slotBits, slotMask } from "./frames/constants.ts";

/** The open streams of a connection, indexed by the slot in the low bits of their ids (specification, "Streams"). */
export class StreamTable<S extends SessionStream> {
  readonly #slots: (S | undefined)[] = [];
  #count = 0;

  /** The number of open streams. */
  get count(): number {
    return this.#count;
  }

  /** The open stream with this id. */
  find(id: number): S | undefined {
    const stream = this.#slots[id & slotMask];
    return stream !== undefined && stream.id === id ? stream : undefined;
  }

  /** Whether an open stream already occupies the table slot for this id. Different ids can map to the same slot. */
  isTaken(id: number): boolean {
    return this.#slots[id & slotMask] !== undefined;
  }

  add(stream: S): void {
    const slot = stream.id & slotMask;
    // Fills up the slots before it, since V8 is slow with an array that has holes.
    while (this.#slots.length < slot) this.#slots.push(undefined);
    this.#slots[slot] = stream;
    this.#count++;
  }

  /** Removes a stream from the table. Does nothing if the stream was already removed. */
  remove(stream: S): void {
    const slot = stream.id & slotMask;
    if (this.#slots[slot] !== stream) return;
    this.#slots[slot] = undefined;
    this.#count--;
  }

  /** A copy of the list of open streams. */
  all(): S[] {
    return this.#slots.filter((stream) => stream !== undefined);
  }

  clear(): void {
    this.#slots.length = 0;
    this.#count = 0;
  }
}

/** Allocates a client's stream ids. An ended stream's table slot is reused, with a new counter in the high bits. */
export class StreamIds {
  /** Stream ids that are ready for reuse, one for each free slot of the stream table. */
  readonly #free: number[] = [];
  #slotCount = 0;

  /** The number of stream ids that are in use on the connection. */
  get count(): number {
    return this.#slotCount - this.#free.length;
  }

  take(): number {
    return this.#free.length > 0 ? (this.#free.pop() as number) : this.#slotCount++;
  }

  /** Frees a stream id that was never sent to the peer, so that it can be reused unchanged. */
  giveBack(id: number): void {
    this.#free.push(id);
  }

  /** Frees the id of a stream that the server has ended. Its table slot gets a new id, so late frames do not match. */
  retire(id: number): void {
    const generation = ((id >>> slotBits) + 1) & generationMask;
    this.#free.push((generation << slotBits) | (id & slotMask));
  }
}
