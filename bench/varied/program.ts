// The process of one format and one condition, started by `varied.ts`.
import { loop } from "../support/loop.ts";
import { type Condition, makeData } from "./data.ts";
import { type Format, formats } from "./formats.ts";

/** Asks for the microseconds that one step takes, measured for about `ms` milliseconds. */
export interface Sample {
  readonly step: "encode" | "decode";
  readonly ms: number;
}

const [name, condition] = process.argv.slice(2) as [string, Condition];
const format = formats[name] as Format;
const data = makeData(condition);

if (condition === "String subclass") Object.assign(globalThis, { Verbatim: class extends String {} });
// New data each time, since garbage collection turns joined strings into flat ones.
for (let i = 0; i < 10; i++)
  format.decode(format.encode(makeData(condition === "mixed strings" ? "non-ASCII" : condition)));

process.on("message", (request: Sample) => process.send?.(sample(request)));
process.send?.("ready");

function sample({ step, ms }: Sample): number {
  const encoded = format.encode(data);
  const work = step === "encode" ? () => format.encode(data) : () => format.decode(encoded);
  let count = 0;
  let tookMs = 0;
  for (let batch = 4; tookMs < ms; batch += batch >> 1) {
    tookMs += loop(batch, work, undefined);
    count += batch;
  }
  return (tookMs * 1000) / count;
}
