/** The command line of the benchmarks that compare CPU time. bench/README.md explains it. */
import { parseArgs } from "node:util";

const text = { type: "string" } as const;
const flag = { type: "boolean", default: false } as const;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    only: text,
    systems: text,
    rounds: text,
    slices: text,
    against: text,
    check: text,
    turns: flag,
    steady: flag,
    quick: flag,
    save: flag,
  },
});

/** The options, and the names of the chosen tables. */
export const options = { ...values, tables: positionals };

/** Without these, what V8 compiles and how its heap grows depend on timing, and two processes of one build differ twice as much. */
const steadyFlags = [
  "--single-threaded",
  "--min-semi-space-size=16",
  "--max-semi-space-size=16",
  "--no-memory-reducer",
];

/** The flags of the programs for Node.js. */
export const nodeFlags: readonly string[] = [
  ...(options.steady ? steadyFlags : []),
  ...(process.env["PIPIT_BENCH_NODE_FLAGS"]?.split(" ") ?? []),
];

if (options.save && (options.systems || options.against || options.check || options.quick || nodeFlags.length > 0)) {
  throw new Error(
    "--save needs all systems and Node's default flags: leave out --systems, --against, --check, --quick and --steady",
  );
}
