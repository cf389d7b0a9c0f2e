import type { Writer } from "@pipit/codec";
import type { SlabPool } from "@pipit/connection/unstable";

/** Most slabs that are kept for reuse. If the socket holds more, the peer reads slowly, and the garbage collector may have the rest. */
const maxLentSlabs = 4;

/** Slabs that were written to a connection's socket and that it has not sent yet. */
export class LentSlabs {
  readonly #slabs: Writer[] = [];

  add(slab: Writer): void {
    if (this.#slabs.length < maxLentSlabs) this.#slabs.push(slab);
  }

  /** The socket has sent everything: returns the slabs to the pool. */
  giveTo(pool: SlabPool): void {
    for (const slab of this.#slabs) pool.give(slab);
    this.#slabs.length = 0;
  }
}
