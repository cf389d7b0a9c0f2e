/** Where the running {@link withFileContents} collects them. */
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

/** Tells {@link withFileContents}, if it is running, of a file that was decoded from these bytes. */
export function recordFileContents(file: object, bytes: Uint8Array): void {
  collected?.set(file, bytes);
}
