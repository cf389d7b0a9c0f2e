import { once } from "node:events";
import type { Readable } from "node:stream";

/**
 * Lets a stream give its text: UTF-8, or UTF-16, which PowerShell's `>` and Notepad may write. Resolves when the first bytes have shown which.
 */
export async function textInput(stream: Readable): Promise<Readable> {
  let start = Buffer.alloc(0);
  while (start.length < 2 && !stream.readableEnded) {
    await Promise.race([once(stream, "readable"), once(stream, "end")]);
    const chunk = stream.read() as Buffer | null;
    if (chunk === null) break;
    start = Buffer.concat([start, chunk]);
  }
  if (start.length > 0) stream.unshift(start);
  return stream.setEncoding(encodingOf(start));
}

/** How a text is stored, by its first bytes: a byte-order mark, or an ASCII character, as JSON and certificates begin with. */
export function encodingOf(start: Uint8Array): "utf8" | "utf16le" {
  return start[1] === 0 || (start[0] === 0xff && start[1] === 0xfe) ? "utf16le" : "utf8";
}
