// `npm run bench -- protobuf [--quick] [--only Greet,Order]`: Pipit's Protobuf beside protobufjs and protobuf-es.
//
// Each message has a process of its own, in which all implementations are measured in turns. Ratios are to the fastest peer; the goal follows.
// Without `--only`, a second table compares generated contracts with hand-written ones, for Protobuf and Thrift.
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { compareGenerated } from "./protobuf/generated.ts";
import { pipitName } from "./protobuf/implementations.ts";
import { messages } from "./protobuf/messages.ts";
import type { RowRequest, RowResult } from "./protobuf/row.ts";
import { machineLine } from "./support/machine.ts";
import { startPinned } from "./support/pinned-process.ts";
import { printTable } from "./support/table.ts";
import { versionsOf } from "./support/version.ts";

/** How many times as fast as the fastest peer Pipit must be. */
const goals = { sharedNs: 3, decodeNs: 1.6 } as const;

const { values } = parseArgs({ options: { quick: { type: "boolean", default: false }, only: { type: "string" } } });
const only = values.only?.split(",");
const named = messages.map(({ id, name, title }) => ({ name: id ?? name, title }));
const wanted = named.filter(({ name }) => only?.includes(name) !== false);
if (wanted.length === 0) {
  console.error(`No message is called "${values.only}": there are ${named.map(({ name }) => name).join(", ")}`);
  process.exit(2);
}
const pace = values.quick
  ? { sampleMs: 4, rounds: 21, warmUpSamples: 5 }
  : { sampleMs: 10, rounds: 41, warmUpSamples: 5 };
/** As for the benchmark of the codec: glibc keeps freed memory, which else takes part of the results. */
const keptMemory = { MALLOC_TRIM_THRESHOLD_: "268435456", MALLOC_MMAP_THRESHOLD_: "33554432" };

console.log(`${machineLine()}\n${versionsOf("protobufjs", "@bufbuild/protobuf")}\n`);
const rows: string[][] = [];
for (const { name, title } of wanted) {
  const results = await row({ name, pace });
  const ours = results.find((one) => one.name === pipitName) as RowResult;
  const peers = results.filter((one) => one !== ours);
  const speedUp = (what: "encodeNs" | keyof typeof goals): number =>
    Math.min(...peers.map((peer) => peer[what])) / ours[what];
  const ratio = (what: keyof typeof goals): string => {
    const times = speedUp(what);
    return `${times.toFixed(1)} ≥ ${goals[what]}${times >= goals[what] ? "" : " ✗"}`;
  };
  const times = [ours, ...peers].map((one) =>
    [one.encodeNs, one.sharedNs, one.decodeNs].map((ns) => ns.toFixed(0)).join(" / "),
  );
  rows.push([
    title,
    String(ours.bytes),
    speedUp("encodeNs").toFixed(1),
    ratio("sharedNs"),
    ratio("decodeNs"),
    ...times,
  ]);
}
console.log("Ratios to the fastest peer, then the ns to encode / encode without a copy / decode one message:\n");
printTable(["message", "bytes", "encode", "without a copy", "decode", pipitName, "protobufjs", "protobuf-es"], rows);
if (only === undefined) await compareGenerated(pace);

/** Measures one message in a new process. */
async function row(request: RowRequest): Promise<RowResult[]> {
  const file = fileURLToPath(new URL("./protobuf/row.ts", import.meta.url));
  const child = startPinned(file, [JSON.stringify(request)], { env: keptMemory });
  const [answer] = (await Promise.race([
    once(child, "message"),
    once(child, "exit").then(([code]) => Promise.reject(new Error(`${request.name} ended with code ${code}`))),
  ])) as [RowResult[]];
  return answer;
}
