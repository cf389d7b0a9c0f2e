/** Counts bytes that all connections of a process hold together. */
export class BytePool {
  heldBytes = 0;
}

/** Counts the bytes that one connection holds, and adds them to a pool that limits all connections together. */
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

  /** Subtracts freed bytes from the connection's and the pool's count. Ignores late calls after {@link close}. */
  giveBack(bytes: number): void {
    if (this.#closed) return;
    this.#heldBytes -= bytes;
    this.pool.heldBytes -= bytes;
  }

  /** Sets how many bytes the connection holds. Returns true if that changed and all connections exceed `most`. */
  change(bytes: number, most: number): boolean {
    if (bytes === this.#heldBytes || this.#closed) return false;
    this.take(bytes - this.#heldBytes);
    return this.pool.heldBytes > most;
  }

  /** Releases all bytes of a connection that has ended. */
  close(): void {
    this.giveBack(this.#heldBytes);
    this.#closed = true;
  }
}
