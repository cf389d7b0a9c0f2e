import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { decodeUtf8 } from "../support/utf8.ts";

/** Reads all of standard input. @throws Error if it is not UTF-8 */
export async function textOf(input: Readable): Promise<string> {
  return decodeUtf8(await buffer(input), "Standard input");
}

/** Yields the lines of standard input as they arrive. @throws Error at the first line that is not UTF-8 */
export async function* linesOf(input: Readable): AsyncIterable<string> {
  // readline would replace invalid bytes. Latin-1 passes each byte through.
  for await (const line of createInterface({ input: input.setEncoding("latin1") })) {
    yield decodeUtf8(Buffer.from(line, "latin1"), "Standard input");
  }
}
