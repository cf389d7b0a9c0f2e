// Writes its messages as frames to a file beside it, and prints `StoredFrames`. Reads the file of those that it is given
// as a line, and answers whether each message is intact.
import { createHash } from "node:crypto";
import { createReadStream, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { decodeFrames, encodeFrame } from "pipit/codec";

export interface StoredFrames {
  readonly file: string;
  /** A hash of the file's bytes. */
  readonly hash: string;
}

/** The last has the size of the default limit. */
const messages = [0, 1, 255, 256, 0x01_02_03, 4 * 1024 * 1024].map((size) => Buffer.alloc(size, `${size} 🐦`));

const frames = Buffer.concat(messages.map((message) => encodeFrame(message)));
const file = fileURLToPath(new URL("frames.bin", import.meta.url));
writeFileSync(file, frames);
console.log(JSON.stringify({ file, hash: createHash("sha256").update(frames).digest("hex") } satisfies StoredFrames));

for await (const line of createInterface(process.stdin)) {
  const intact: boolean[] = [];
  for await (const message of decodeFrames(createReadStream((JSON.parse(line) as StoredFrames).file))) {
    intact.push(messages[intact.length]?.equals(message) === true);
  }
  console.log(JSON.stringify(intact));
}
