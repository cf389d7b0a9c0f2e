import { Readable } from "node:stream";
// Not by name, since releases before 1.7 load this file too, and lack the functions for frames.
import * as pipit from "pipit/codec";
import type { Observations, Program } from "./program.ts";

const defaultLimitBytes = 4 * 1024 * 1024;

function framesOf(...texts: readonly string[]): Buffer {
  return Buffer.concat(texts.map((text) => pipit.encodeFrame(Buffer.from(text))));
}

/** Reads all messages, and only then their texts. If reading fails, the last element describes the error. */
async function read(...args: Parameters<typeof pipit.decodeFrames>): Promise<string[]> {
  const messages: Uint8Array[] = [];
  const errors: string[] = [];
  try {
    for await (const message of pipit.decodeFrames(...args)) messages.push(message);
  } catch (error) {
    errors.push(error instanceof pipit.CodecError ? `${error.code} at ${error.offset}` : (error as Error).name);
  }
  return [...messages.map((message) => Buffer.from(message).toString()), ...errors];
}

function* inOneReusedChunk(bytes: Uint8Array): Generator<Uint8Array> {
  const chunk = new Uint8Array(1);
  for (const byte of bytes) yield chunk.fill(byte);
}

function headerOf(length: number): Buffer {
  const header = Buffer.alloc(4);
  header.writeUInt32BE(length);
  return header;
}

async function framedMessages(): Promise<Observations> {
  const bytes = framesOf("tea", "", "Grüße 🐦");
  const webStream = new Blob([new Uint8Array(bytes)]).stream();
  const leftEarly = Readable.from([bytes, bytes]);
  const messages = pipit.decodeFrames(leftEarly);
  await messages.next();
  await messages.return();
  return {
    "the bytes": bytes.toString("hex"),
    "from a list": await read([bytes]),
    "from a Node stream": await read(Readable.from([bytes.subarray(0, 5), bytes.subarray(5)])),
    "from a web stream that is not iterable": await read({ getReader: () => webStream.getReader() }),
    "from a source that reuses its chunk": await read(inOneReusedChunk(bytes)),
    "from an empty source": await read([]),
    "from a stream of text": await read(Readable.from(["tea"])),
    "cut in a header": await read([bytes.subarray(0, 9)]),
    "cut in a message": await read([bytes.subarray(0, -1)]),
    "over maxMessageBytes": await read([bytes], { maxMessageBytes: 3 }),
    "a header at the default limit": await read([headerOf(defaultLimitBytes)]),
    "a header over the default limit": await read([headerOf(defaultLimitBytes + 1)]),
    "leaving the loop closes the source": leftEarly.destroyed,
  };
}

/** Programs about `encodeFrame` and `decodeFrames`. */
export const framePrograms: Readonly<Record<string, Program>> = { "framed messages": { memory: framedMessages } };
