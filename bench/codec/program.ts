// Encodes or decodes one message with one library, in the slices that arrive on standard input; see ../support/processes.ts.
import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import type { Slice, SliceResult } from "../support/processes.ts";
import { showVariedText } from "../support/show-varied-text.ts";
import type { Prepared } from "./peer.ts";

/** The argument of this program. */
export interface Job {
  readonly format: "native" | "protobuf";
  readonly message: string;
  readonly operation: "encode" | "decode";
  readonly library: string;
  /** Whether Pipit encodes into a buffer of its own, which is its default. */
  readonly copy: boolean;
}

const job = JSON.parse(process.argv[2] as string) as Job;
const [prepared, value] = await (job.format === "native" ? prepareNative() : prepareProtobuf());
const { input, decode, restore = (decoded) => decoded } = prepared;
const encode = job.copy ? (prepared.encodeCopy ?? prepared.encode) : prepared.encode;

showVariedText(input, (varied) => decode(Buffer.from(encode(varied))));
const bytes = Buffer.from(encode(input as never));
const work = job.operation === "encode" ? () => encode(input as never) : () => decode(bytes);

// A normal exit writes the profile of `--cpu-prof`.
process.on("SIGTERM", () => process.exit());
let result: unknown;
console.log("ready");
for await (const line of createInterface({ input: process.stdin })) {
  const request = JSON.parse(line) as Slice | "verify";
  if (request === "verify") verify();
  else result = repeat(request.calls);
  console.log(JSON.stringify({ failure: "" } satisfies SliceResult));
}

/** Runs last: if the young generation filled up during the check, V8 would allocate all later results in the old one. */
function verify(): void {
  const decoded = job.operation === "encode" ? decode(Buffer.from(result as Uint8Array)) : result;
  assert.deepEqual(restore(decoded), value);
}

/** Returns the last result, so that V8 cannot remove the work as dead code. */
function repeat(count: number): unknown {
  let last: unknown;
  for (let i = 0; i < count; i++) last = work();
  return last;
}

async function prepareNative(): Promise<[Prepared, unknown]> {
  const dataSet = (await import("./data-sets.ts")).dataSets.find(({ name }) => name === job.message);
  const prepared = dataSet && (await nativePeer())?.prepare(dataSet.shape, dataSet.make());
  assert.ok(dataSet && prepared, `${job.library} cannot encode ${job.message}`);
  return [prepared, dataSet.make()];
}

async function nativePeer() {
  if (job.library === "Pipit") return (await import("./pipit.ts")).pipit;
  if (job.library === "avsc") return (await import("./avsc-peer.ts")).avscPeer;
  if (job.library === "bebop") return (await import("./bebop-peer.ts")).bebopPeer;
  if (job.library === "protobufjs") return (await import("./protobufjs-peer.ts")).protobufjsPeer;
  return (await import("./schemaless-peers.ts")).schemalessPeers.find(({ name }) => name === job.library);
}

async function prepareProtobuf(): Promise<[Prepared, unknown]> {
  return (await import("./protobuf-implementations.ts")).prepareMessage(job.message, job.library);
}
