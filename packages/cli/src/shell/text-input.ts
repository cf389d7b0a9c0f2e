import { once } from "node:events";
import { Readable } from "node:stream";

/**
 * Detects and sets the encoding of a stream: UTF-8, or UTF-16, which PowerShell's `>` and Notepad may write. Resolves
 * when the first two bytes have arrived.
 */
export async function textInput(stream: Readable): Promise<Readable> {
  let start = Buffer.alloc(0);
  while (start.length < 2 && !stream.readableEnded) {
    await Promise.race([once(stream, "readable"), once(stream, "end")]);
    const chunk = stream.read() as Buffer | null;
    if (chunk !== null) start = Buffer.concat([start, chunk]);
  }
  // A stream that has ended takes no bytes back, and would not report its end to another reader.
  if (stream.readableEnded) return Readable.from(start.toString());
  stream.unshift(start);
  return stream.setEncoding(encodingOf(start));
}

/** Detects the encoding from a byte order mark, or from a leading ASCII character, as in JSON and PEM. */
export function encodingOf(start: Uint8Array): "utf8" | "utf16le" {
  return start[1] === 0 || (start[0] === 0xff && start[1] === 0xfe) ? "utf16le" : "utf8";
}
