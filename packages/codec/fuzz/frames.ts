// Valid and damaged frames in random chunks: the decoder agrees with a simple reader that has all the bytes at once.
import assert from "node:assert/strict";
import { decodeFrames, encodeFrame, isCodecError } from "../src/index.ts";
import { below, mutate, pick, type Random } from "./support/random.ts";

/** The messages of a stream, followed by its error, if it has one. */
type Outcome = (Uint8Array | string)[];

/** Tests one list of messages, intact and damaged. */
export async function round(random: Random): Promise<void> {
  const messages = Array.from({ length: below(random, 12) }, () =>
    random.bytes(below(random, pick(random, [2, 20, 600]))),
  );
  const valid = Buffer.concat(messages.map(encodeFrame));
  assert.deepEqual(await decodeInChunks(random, valid, Infinity), messages);

  const damaged = mutate(random, valid);
  const limit = pick(random, [0, 10, 1000, Infinity]);
  assert.deepEqual(await decodeInChunks(random, damaged, limit), decodeAtOnce(Buffer.from(damaged), limit));
}

async function decodeInChunks(random: Random, bytes: Uint8Array, maxMessageBytes: number): Promise<Outcome> {
  const outcome: Outcome = [];
  try {
    for await (const message of decodeFrames(split(random, bytes), { maxMessageBytes })) outcome.push(message);
  } catch (error) {
    if (!isCodecError(error)) throw error;
    outcome.push(`${error.code} at ${error.offset}`);
  }
  return outcome;
}

/** Yields chunks of random sizes, empty ones too, and overwrites each as a source with one read buffer would. */
function* split(random: Random, bytes: Uint8Array): Generator<Uint8Array> {
  const sizes = pick(random, [[5], [2, 50], [5, 50, 5000]]);
  for (let at = 0; at < bytes.length;) {
    const chunk = Buffer.from(bytes.subarray(at, at + below(random, pick(random, sizes))));
    at += chunk.length;
    yield chunk;
    chunk.fill(0xee);
  }
}

function decodeAtOnce(bytes: Buffer, maxMessageBytes: number): Outcome {
  const messages: Uint8Array[] = [];
  for (let at = 0; at < bytes.length;) {
    const length = at + 4 > bytes.length ? 0 : bytes.readUInt32BE(at);
    const end = at + 4 + length;
    if (length > maxMessageBytes) return [...messages, `limit at ${at}`];
    if (end > bytes.length) return [...messages, `truncated at ${at}`];
    messages.push(new Uint8Array(bytes.subarray(at + 4, end)));
    at = end;
  }
  return messages;
}
