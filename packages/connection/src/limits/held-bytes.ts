/** Counts bytes that all connections of a process hold together. */
export class BytePool {
  heldBytes = 0;
}

/** Counts bytes that one connection holds, also in the pool of the process, so that many connections together can be bounded. */
export class HeldBytes {
  readonly pool: BytePool;
  #heldBytes = 0;
  #closed = false;

  constructor(pool: BytePool) {
    this.pool = pool;
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  take(bytes: number): void {
    this.#heldBytes += bytes;
    this.pool.heldBytes += bytes;
  }

  /** Does nothing after {@link close}, since work that was under way may end later. */
  giveBack(bytes: number): void {
    if (this.#closed) return;
    this.#heldBytes -= bytes;
    this.pool.heldBytes -= bytes;
  }

  /** Holds `bytes` from now on, more or fewer than before. Returns whether that leaves more than `most` in the pool. */
  change(bytes: number, most: number): boolean {
    if (bytes === this.#heldBytes || this.#closed) return false;
    this.take(bytes - this.#heldBytes);
    return this.pool.heldBytes > most;
  }

  /** The connection has ended: gives back all that it holds. */
  close(): void {
    this.giveBack(this.#heldBytes);
    this.#closed = true;
  }
}
