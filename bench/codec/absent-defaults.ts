// Decodes rows whose fields are absent, with constant defaults and with functions that create the same values.
import { array, bool, optional, string, struct, u32 } from "@pipit/codec";
import type { Pace } from "../support/interleave.ts";
import { median } from "../support/statistics.ts";
import { printTable } from "../support/table.ts";
import { warmUp } from "../support/warm-up.ts";

type Default<T> = T | (() => T);

function decoderWith(tags: Default<string[]>, flags: Default<{ a: boolean; b: number }>): () => unknown {
  const Rows = array(
    struct({
      id: u32,
      tags: optional(array(string), { default: tags }),
      flags: optional(struct({ a: bool, b: u32 }), { default: flags }),
    }),
  );
  const bytes = Rows.encode(Array.from({ length: 1000 }, (_, id) => ({ id })));
  return () => Rows.decode(bytes);
}

function cpuMicroseconds(work: () => unknown): number {
  const runs = 200;
  const before = process.cpuUsage();
  for (let i = 0; i < runs; i++) work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / runs;
}

/** Measures both kinds of default in turns, and prints their CPU time. */
export async function printAbsentDefaults({ rounds }: Pace): Promise<void> {
  const withConstants = decoderWith([], { a: true, b: 1 });
  const withFunctions = decoderWith(
    () => [],
    () => ({ a: true, b: 1 }),
  );
  for (const work of [withConstants, withFunctions]) await warmUp(() => cpuMicroseconds(work));
  const samples = Array.from({ length: rounds }, () => ({
    constants: cpuMicroseconds(withConstants),
    functions: cpuMicroseconds(withFunctions),
  }));
  const constants = median(samples.map((sample) => sample.constants));
  const functions = median(samples.map((sample) => sample.functions));
  const ratio = `${(constants / functions).toFixed(2)} ≤ 1.0${constants <= functions ? "" : " ✗"}`;
  console.log("\nµs of CPU time to decode one value:\n");
  printTable(
    ["data set", "constant defaults", "function defaults", "ratio ≤ goal"],
    [["1,000 rows with absent defaults", constants.toFixed(0), functions.toFixed(0), ratio]],
  );
}
