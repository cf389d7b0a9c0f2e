/** Runs the rows that the command line chooses, and prints or saves each as soon as it is measured. */
import { loadavg } from "node:os";
import { resolve } from "node:path";
import { choose } from "./choose.ts";
import { type Comparison, compare, type Mode, type Pace, type Side } from "./compare.ts";
import { machineLine } from "./machine.ts";
import { options } from "./options.ts";
import { isPipit } from "./published.ts";
import { saveRow } from "./results.ts";
import { describeRatio, isTie, median, type Ratio, ratioOf } from "./statistics.ts";

/** One workload, and the sides that run it. */
export interface Row extends Pace {
  readonly title: string;
  /** By name. Each side whose name starts with "Pipit" is compared with each other side. */
  readonly sides: Readonly<Record<string, Side>>;
}

/** Rows that share a table in the manual. */
export interface Table {
  readonly rows: Readonly<Record<string, Row>>;
  /** Names the rivals' versions. */
  versions?(): string;
  /** Default: 5. */
  readonly rounds?: number;
}

type Pair = readonly [numerator: string, denominator: string];

/** What each `--check` expects of the ratio of its side to Pipit. */
const checks: Readonly<Record<string, (ratio: Ratio) => boolean>> = {
  control: ({ value }) => Math.abs(value - 1) <= 0.03,
  planted: (ratio) => ratio.value > 1 && !isTie(ratio),
};

/** Runs a benchmark. Without names on the command line, it runs the tables in `defaults`, or finds the rows of `--only` in any table. */
export async function runTables(
  tables: Readonly<Record<string, Table>>,
  defaults: readonly string[] = Object.keys(tables),
): Promise<void> {
  const named = options.tables.join(",") || (options.only === undefined ? defaults.join(",") : undefined);
  const chosen = choose(named, Object.keys(tables)).map((name) => [name, tables[name] as Table] as const);
  const rowNames = choose(
    options.only,
    chosen.flatMap(([, { rows }]) => Object.keys(rows)),
  );
  const modes: Mode[] = options.turns || options.save ? ["together", "turns"] : ["together"];
  const machine = machineLine();
  console.log(`${machine}\nRatios of CPU time, with their 95 % intervals`);
  for (const [tableName, table] of chosen) {
    const rounds = Number(options.rounds ?? (options.quick ? 2 : (table.rounds ?? 5)));
    if (!(rounds >= 2)) throw new RangeError(`--rounds: an interval needs at least 2, got "${options.rounds}"`);
    for (const [name, row] of Object.entries(table.rows).filter(([name]) => rowNames.includes(name))) {
      const startMs = performance.now();
      const { sides, pairs } = sidesOf(row);
      const comparison = await compare(sides, paceOf(row), modes, rounds);
      const seconds = Math.round((performance.now() - startMs) / 1000);
      console.log(
        `\n${name}: ${row.title} (${rounds} rounds in ${seconds} s, load average ${loadavg()[0]?.toFixed(1)})`,
      );
      print(comparison, pairs);
      if (options.save) {
        const saved = { title: row.title, machine, versions: table.versions?.() ?? "", ...comparison };
        saveRow(tableName, name, saved, Object.keys(table.rows));
      }
    }
  }
}

function sidesOf(row: Row): { sides: Record<string, Side>; pairs: readonly Pair[] } {
  const all = Object.keys(row.sides);
  const wanted = all.filter((name) => isPipit(name) || options.systems?.split(",").includes(name) !== false);
  const sides = Object.fromEntries(wanted.map((name) => [name, row.sides[name] as Side]));
  const ours = wanted.filter(isPipit);
  if (options.check !== undefined) {
    const [name] = ours as [string];
    const pipit = sides[name] as Side;
    const names = choose(options.check, Object.keys(checks));
    const copies = names.map((check) => [check, check === "planted" ? withExtraCalls(pipit) : pipit] as const);
    return { sides: { [name]: pipit, ...Object.fromEntries(copies) }, pairs: names.map((check) => [check, name]) };
  }
  if (options.against === undefined) {
    const rivals = wanted.filter((name) => !isPipit(name));
    return { sides, pairs: ours.flatMap((name) => rivals.map((rival): Pair => [name, rival])) };
  }
  const checkout = resolve(options.against);
  const pairs = ours.map((name): Pair => [name, `${name} of the other checkout`]);
  const entries = pairs.flatMap(([name, other]): [string, Side][] => {
    const side = sides[name] as Side;
    return [
      [name, side],
      [other, () => side(checkout)],
    ];
  });
  return { sides: Object.fromEntries(entries), pairs };
}

/** Plants a known cost: the side makes 5 % more calls than are counted. */
function withExtraCalls(start: Side): Side {
  return async () => {
    const side = await start();
    let [counted, made] = [0, 0];
    return {
      ...side,
      run(calls, rate) {
        counted += calls;
        const due = Math.round(counted * 1.05) - made;
        made += due;
        return side.run(due, rate);
      },
      verify: async () => side.verify?.(made),
    };
  };
}

function paceOf(pace: Pace): Pace {
  // Without a warm-up, the slices define which of a process's first calls are measured.
  if (options.slices !== undefined && pace.warmUp > 0) return { ...pace, slices: Number(options.slices) };
  if (!options.quick) return pace;
  return {
    ...pace,
    warmUp: Math.ceil(pace.warmUp / 100),
    slice: Math.ceil(pace.slice / 4),
    slices: Math.min(pace.slices ?? 2, 2),
  };
}

function print({ cpuUs, peakMiB }: Comparison, pairs: readonly Pair[]): void {
  for (const [mode, samples] of Object.entries(cpuUs)) {
    const times = Object.entries(samples).map(([side, us]) => `${side} ${Number(median(us).toPrecision(3))}`);
    console.log(`  ${mode}, µs: ${times.join("; ")}`);
    for (const [numerator, denominator] of pairs) {
      const ratio = ratioOf(samples[numerator] as number[], samples[denominator] as number[]);
      const hasFailed = checks[numerator]?.(ratio) === false;
      if (hasFailed) process.exitCode = 1;
      console.log(
        `    ${numerator} ÷ ${denominator}: ${describeRatio(ratio, 3)}${hasFailed ? ", which fails the check" : ""}`,
      );
    }
  }
  const peaks = Object.entries(peakMiB).map(([side, mib]) => `${side} ${Math.round(median(mib))}`);
  console.log(`  peak MiB: ${peaks.join("; ")}`);
}
