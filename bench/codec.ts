// `npm run bench -- codec [--quick] [--only tiny,users] [--mixed | --interpreter | --any]`: Pipit's codec beside its peers.
//
// Each data set has a process of its own, in which all codecs are measured in turns. Ratios are to the fastest peer in any of its modes,
// including shared records and native add-ons. The goal follows in brackets.
// Pipit encodes with `{ copy: false }`, as calls do, and peers reuse their buffers or writers. The columns "with copy" show its default.
//
// - `--only defaults` compares constant defaults with function defaults.
// - `--mixed` measures how much slower Pipit is in a process that uses many types.
// - `--interpreter` and `--any` measure Pipit without generated code, and without a schema.
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { printAbsentDefaults } from "./codec/absent-defaults.ts";
import { dataSets } from "./codec/data-sets.ts";
import { anyGoal, goals, interpreterGoal, mixedLoss, objectSets } from "./codec/goals.ts";
import { pipitName } from "./codec/pipit.ts";
import type { RowAnswer, RowRequest, RowResult } from "./codec/row.ts";
import { roomyHeap } from "./support/heap.ts";
import { machineLine } from "./support/machine.ts";
import { startPinned } from "./support/pinned-process.ts";
import { median } from "./support/statistics.ts";
import { printTable, short } from "./support/table.ts";
import { versionsOf } from "./support/version.ts";

const { values } = parseArgs({
  options: {
    quick: { type: "boolean", default: false },
    mixed: { type: "boolean", default: false },
    interpreter: { type: "boolean", default: false },
    any: { type: "boolean", default: false },
    verbose: { type: "boolean", default: false },
    only: { type: "string" },
  },
});
const only = values.only?.split(",");
const pace = values.quick
  ? { sampleMs: 4, rounds: 5, warmUpSamples: 4 }
  : { sampleMs: 20, rounds: 11, warmUpSamples: 3 };
/**
 * Makes glibc keep freed memory. Otherwise it returns some of it to the system, depending on all that the process did before, and the next
 * codec has to wait for new pages: the same list took 9 µs in one run, and 17 in the next.
 */
const keptMemory = { MALLOC_TRIM_THRESHOLD_: "268435456", MALLOC_MMAP_THRESHOLD_: "33554432" };
/**
 * Flags that give a new process the memory of one that has run for a while: young memory of full size, and a heap that V8 need not mark.
 * Otherwise the heap of the other types would decide the results for long text and lists: 10,000 `f64` take 9 or 27 µs in a new process.
 */
const grownHeap = ["--min-semi-space-size=16", ...roomyHeap];
/** The peers in the table of times, with shared records where they have them. */
const timedPeers = ["msgpackr records", "cbor-x records", "protobufjs", "avsc", "bebop", "JSON", "v8"];
const wanted = dataSets.filter(({ name }) => only?.includes(name) !== false);
const wantsDefaults = only?.includes("defaults") !== false;
if (wanted.length === 0 && !wantsDefaults) {
  console.error(
    `No data set is called "${values.only}": there are ${dataSets.map(({ name }) => name).join(", ")}, defaults`,
  );
  process.exit(2);
}

console.log(machineLine());
console.log(
  versionsOf(
    "msgpackr",
    "cbor-x",
    "@msgpack/msgpack",
    "notepack.io",
    "protobufjs",
    "@bufbuild/protobuf",
    "avsc",
    "bebop",
  ),
);
console.log(
  'Codecs reuse their output buffer where they can. The columns "with copy" show Pipit\'s default instead.\n',
);
if (values.mixed) await mixed();
else if (values.interpreter) await interpreter();
else if (values.any) await withoutSchema();
else {
  if (wanted.length > 0) await compiled();
  if (wantsDefaults) await printAbsentDefaults(pace);
}

async function compiled(): Promise<void> {
  const rows: string[][] = [];
  const times: string[][] = [];
  for (const { name, title } of wanted) {
    const { ours, peers } = await row({ dataSet: name, pipit: "compiled", mixed: false, pace });
    const goal = goals[name];
    if (goal === undefined) throw new Error(`No goal for ${name}`);
    const encode = fastest(peers, "encodePerSecond");
    const decode = fastest(peers, "decodePerSecond", goal.decodePeers);
    const smallest = peers.reduce((least, peer) => (peer.bytes < least.bytes ? peer : least));
    const bytes = goal.bytesAbsolute === true ? ours.bytes : ours.bytes / smallest.bytes;
    rows.push([
      title,
      short(ours.encodePerSecond),
      atLeast(ours.encodePerSecond / encode.encodePerSecond, goal.encode),
      short(ours.encodeCopyPerSecond),
      (ours.encodeCopyPerSecond / encode.encodePerSecond).toFixed(2),
      encode.name,
      short(ours.decodePerSecond),
      atLeast(ours.decodePerSecond / decode.decodePerSecond, goal.decode),
      decode.name,
      String(ours.bytes),
      `${bytes.toFixed(goal.bytesAbsolute === true ? 0 : 2)} ≤ ${goal.bytes}${bytes <= goal.bytes + 0.005 ? "" : " ✗"}`,
      smallest.name,
    ]);
    times.push([
      title,
      ours.bytes.toLocaleString("en"),
      shortTime(1e6 / ours.encodeCopyPerSecond),
      ...[pipitName, ...timedPeers].map((one) => timesOf([ours, ...peers].find((r) => r.name === one))),
    ]);
  }
  printTable(
    [
      "data set",
      "encode/s",
      "ratio ≥ goal",
      "with copy/s",
      "ratio",
      "fastest peer",
      "decode/s",
      "ratio ≥ goal",
      "fastest peer",
      "bytes",
      "≤ goal",
      "smallest peer",
    ],
    rows,
  );
  console.log("\nµs to encode / decode one value:\n");
  printTable(["data set", "bytes", `${pipitName} with copy`, pipitName, ...timedPeers], times);
}

function timesOf(result: RowResult | undefined): string {
  if (result === undefined) return "–";
  const [encode, decode] = [result.encodePerSecond, result.decodePerSecond].map((rate) => shortTime(1e6 / rate));
  return `${encode} / ${decode}`;
}

function shortTime(us: number): string {
  return us >= 100 ? us.toFixed(0) : String(Number(us.toPrecision(2)));
}

/** Compares processes that have used all other types before with processes that have not. */
async function mixed(): Promise<void> {
  const rows: string[][] = [];
  for (const { name, title } of wanted) {
    const alone: RowResult[] = [];
    const among: RowResult[] = [];
    for (let turn = 0; turn < 5; turn++) {
      const request = { dataSet: name, pipit: "compiled", peers: [], pace } as const;
      alone.push((await row({ ...request, mixed: false }, grownHeap)).ours);
      among.push((await row({ ...request, mixed: true }, grownHeap)).ours);
    }
    const loss = (what: "encode" | "decode"): string => {
      const middle = (turns: readonly RowResult[]): number => median(turns.map((turn) => turn[`${what}PerSecond`]));
      const lost = 1 - middle(among) / middle(alone);
      return `${(100 * lost).toFixed(0)} %${lost <= mixedLoss ? "" : " ✗"}`;
    };
    rows.push([title, loss("encode"), loss("decode")]);
  }
  console.log(`Lost among many types; the goal is at most ${mixedLoss * 100} %.\n`);
  printTable(["data set", "encode", "decode"], rows);
}

async function interpreter(): Promise<void> {
  const { peer, ratio } = interpreterGoal;
  const rows: string[][] = [];
  for (const { name, title } of wanted.filter((one) => objectSets.includes(one.name))) {
    const request = {
      dataSet: name,
      pipit: "interpreted",
      peers: [peer],
      mixed: false,
      pace,
    } as const;
    const { ours, peers } = await row(request);
    const other = fastest(peers, "encodePerSecond", [peer]);
    rows.push([
      title,
      short(ours.encodePerSecond),
      atLeast(ours.encodePerSecond / other.encodePerSecond, ratio),
      short(ours.decodePerSecond),
      atLeast(ours.decodePerSecond / other.decodePerSecond, ratio),
    ]);
  }
  console.log(`No generated code; ratios to ${peer}, which generates some.\n`);
  const columns = ["data set", "encode/s", "ratio ≥ goal", "decode/s", "ratio ≥ goal"];
  printTable(columns, rows);
}

async function withoutSchema(): Promise<void> {
  const selfContained = ["JSON", "cbor-x", "msgpackr", "msgpackr in-band records"];
  const rows: string[][] = [];
  for (const { name, title } of wanted) {
    const { ours, peers } = await row({ dataSet: name, pipit: "any", peers: selfContained, mixed: false, pace });
    const goal = objectSets.includes(name) ? anyGoal.onObjects : anyGoal.elsewhere;
    const against = (peer: string, what: "encodePerSecond" | "decodePerSecond", least?: number): string => {
      const other = peers.find((one) => one.name === peer);
      if (other === undefined) return "–";
      return least === undefined ? (ours[what] / other[what]).toFixed(2) : atLeast(ours[what] / other[what], least);
    };
    const columns = (["encodePerSecond", "decodePerSecond"] as const).flatMap((what) => [
      short(ours[what]),
      against(anyGoal.peer, what, goal),
      against("JSON", what, anyGoal.json),
      against("msgpackr in-band records", what),
    ]);
    rows.push([title, ...columns, String(ours.bytes)]);
  }
  const peers = [`to ${anyGoal.peer}`, "to JSON", "to msgpackr in-band"];
  console.log("CBOR: every message stands alone.\n");
  printTable(["data set", "encode/s", ...peers, "decode/s", ...peers, "bytes"], rows);
}

/** Measures one data set in a new process. */
async function row(
  request: RowRequest,
  nodeFlags: readonly string[] = [],
): Promise<{ ours: RowResult; peers: RowResult[] }> {
  const file = fileURLToPath(new URL("./codec/row.ts", import.meta.url));
  const child = startPinned(file, [JSON.stringify(request)], { env: keptMemory, nodeFlags });
  const [answer] = (await Promise.race([
    once(child, "message"),
    once(child, "exit").then(([code]) => Promise.reject(new Error(`${request.dataSet} ended with code ${code}`))),
  ])) as [RowAnswer];
  const ours = answer.results.find(({ name }) => name === pipitName);
  if (ours === undefined) throw new Error(`No result of Pipit for ${request.dataSet}`);
  if (values.verbose) {
    console.log(request.dataSet);
    for (const { name, encodePerSecond, decodePerSecond, bytes } of answer.results) {
      console.log(
        `  ${name.padEnd(26)} ${short(encodePerSecond).padStart(8)} ${short(decodePerSecond).padStart(8)} ${bytes}`,
      );
    }
    for (const reason of answer.left) console.log(`  left out: ${reason}`);
  }
  return { ours, peers: answer.results.filter((one) => one !== ours) };
}

function fastest(
  peers: readonly RowResult[],
  what: "encodePerSecond" | "decodePerSecond",
  names?: readonly string[],
): RowResult {
  const some = peers.filter(({ name }) => names?.includes(name) !== false);
  return some.reduce((best, peer) => (peer[what] > best[what] ? peer : best));
}

/** The ratio with its goal, marked if it is missed. */
function atLeast(ratio: number, goal: number): string {
  return `${ratio.toFixed(2)} ≥ ${goal.toFixed(1)}${ratio >= goal ? "" : " ✗"}`;
}
