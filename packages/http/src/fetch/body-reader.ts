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
  let unread: Uint8Array | undefined;
  return async (size) => {
    // React Native's responses have no stream.
    unread ??= reader === undefined ? new Uint8Array(await response.arrayBuffer()) : new Uint8Array();
    const chunks = unread.length > 0 ? [unread] : [];
    let { length } = unread;
    while (length < size) {
      const chunk = (await reader?.read().finally(startTimeout?.()))?.value;
      if (chunk === undefined) break;
      chunks.push(chunk);
      length += chunk.length;
    }
    if (signal.aborted) throw new Error("The read was aborted");
    const bytes = chunks.length === 1 ? (chunks[0] as Uint8Array) : concat(chunks, length);
    unread = bytes.subarray(size);
    return bytes.subarray(0, size);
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
