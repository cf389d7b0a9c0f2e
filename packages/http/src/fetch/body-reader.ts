/** Returns the next `size` bytes of a body, or fewer if it ends first. */
export type ReadBytes = (size: number) => Promise<Uint8Array>;

/**
 * Reads a response body on demand, so that a slow reader applies backpressure. `signal` ends a pending read.
 *
 * @param startTimeout called for each wait for bytes; returns a function that is called when the wait ends
 */
export function bodyReader(response: Response, signal: AbortSignal, startTimeout?: () => () => void): ReadBytes {
  const reader = response.body?.getReader() as ReadableStreamDefaultReader<Uint8Array> | undefined;
  signal.addEventListener("abort", () => {
    reader?.cancel().catch(() => undefined);
  });
  let bytes: Uint8Array | undefined;
  /** The position of the first unread byte. */
  let start = 0;
  return async (size) => {
    // React Native's responses have no stream.
    bytes ??= new Uint8Array(reader ? [] : await response.arrayBuffer());
    let length = bytes.length - start;
    if (length < size) {
      const chunks = [bytes.subarray(start)];
      while (length < size) {
        const chunk = (await reader?.read().finally(startTimeout?.()))?.value;
        if (chunk === undefined) break;
        chunks.push(chunk);
        length += chunk.length;
      }
      bytes = concat(chunks, length);
      start = 0;
    }
    if (signal.aborted) throw new Error("The read was aborted");
    return bytes.subarray(start, (start += Math.min(size, length)));
  };
}

function concat(chunks: readonly Uint8Array[], length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  let offset = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, offset);
    offset += chunk.length;
  }
  return bytes;
}
