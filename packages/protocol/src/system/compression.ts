/** A compression algorithm for messages. */
export type CompressionAlgorithm = "deflate" | "zstd";

/**
 * Compresses and decompresses messages without blocking the event loop. It is injected like the clock, so that tests
 * control when it completes. Each message is compressed on its own, without a shared dictionary.
 */
export interface Compression {
  /** The supported algorithms, best first. */
  readonly algorithms: readonly CompressionAlgorithm[];
  /** Compresses `bytes`, which must not change meanwhile. Calls `done` once, later; with undefined on failure. */
  pack(algorithm: CompressionAlgorithm, bytes: Uint8Array, done: (packed: Uint8Array | undefined) => void): void;
  /**
   * Decompresses `packed`. Calls `done` once, later, with exactly `sizeBytes` bytes, or with undefined if the data are
   * corrupt or have another size. Never allocates more than `sizeBytes`.
   */
  unpack(
    algorithm: CompressionAlgorithm,
    packed: Uint8Array,
    sizeBytes: number,
    done: (bytes: Uint8Array | undefined) => void,
  ): void;
}
