/** The map of the running {@link withFileContents}. */
let collected: Map<object, Uint8Array> | undefined;

/** Runs `decode`, and adds the bytes of each file that it creates to `contents`. A `Blob` gives them only asynchronously. */
export function withFileContents<T>(contents: Map<object, Uint8Array>, decode: () => T): T {
  const outer = collected;
  collected = contents;
  try {
    return decode();
  } finally {
    collected = outer;
  }
}

/** Records the bytes of a decoded file, if {@link withFileContents} is running. */
export function recordFileContents(file: object, bytes: Uint8Array): void {
  collected?.set(file, bytes);
}
