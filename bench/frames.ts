// `npm run bench -- frames [--quick]` measures the CPU time of splitting a stream into length-prefixed messages. All
// decoders read the same Node stream, in chunks of 64 KiB as a file or a busy socket delivers them, and take turns.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createRequire } from "node:module";
import { Readable, type Transform } from "node:stream";
import { decodeFrames, encodeFrame } from "pipit/codec";
import { machineLine } from "./support/machine.ts";
import { median } from "./support/statistics.ts";
import { printTable, short } from "./support/table.ts";
import { versionOf } from "./support/version.ts";
import { warmUp } from "./support/warm-up.ts";

const frameStream = createRequire(import.meta.url)("frame-stream") as { decode(): Transform };

const rounds = process.argv.includes("--quick") ? 3 : 9;
const chunkBytes = 65_536;
const loads = [
  { title: "20 B", messageBytes: 20, count: 300_000 },
  { title: "1 kB", messageBytes: 1000, count: 60_000 },
  { title: "1 MB", messageBytes: 1_000_000, count: 60 },
];

/** Each decoder returns the total size of the messages. */
const decoders: Record<string, (source: Readable) => Promise<number>> = {
  decodeFrames: (source) => totalBytes(decodeFrames(source)),
  "frame-stream, for await": (source) => totalBytes(source.pipe(frameStream.decode())),
  async "frame-stream, data events"(source) {
    let total = 0;
    const messages = source.pipe(frameStream.decode()).on("data", (message: Buffer) => (total += message.length));
    await once(messages, "end");
    return total;
  },
};

const rows: string[][] = [];
for (const { title, messageBytes, count } of loads) {
  // Sizes range from half to one and a half times the mean.
  const frames = Buffer.concat(
    [1, 0.5, 1.25, 0.75, 1.5].map((share) => encodeFrame(new Uint8Array(share * messageBytes))),
  );
  const bytes = Buffer.alloc((frames.length * count) / 5, frames);
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, i) =>
    bytes.subarray(i * chunkBytes, (i + 1) * chunkBytes),
  );
  const lanes = Object.values(decoders).map((decode) => ({ decode, micros: [] as number[] }));
  const measure = async (decode: (source: Readable) => Promise<number>): Promise<number> => {
    const before = process.cpuUsage();
    assert.equal(await decode(Readable.from(chunks)), count * messageBytes);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / count;
  };
  for (const { decode } of lanes) await warmUp(() => measure(decode));
  for (let round = 0; round < rounds; round++) {
    for (const { decode, micros } of lanes) micros.push(await measure(decode));
  }
  rows.push([title, ...lanes.map(({ micros }) => short(median(micros)))]);
}
console.log(`${machineLine()}, frame-stream ${versionOf("frame-stream")}\n`);
printTable(["CPU per message in µs", ...Object.keys(decoders)], rows);

async function totalBytes(messages: AsyncIterable<Uint8Array>): Promise<number> {
  let total = 0;
  for await (const message of messages) total += message.length;
  return total;
}
