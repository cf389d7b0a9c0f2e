/** Derives the tables of the README and the manual from the saved results. */
import type { Comparison } from "./compare.ts";
import { describeRatio, median, type Ratio, ratioOf } from "./statistics.ts";

/** What `--save` stores. */
export interface Results {
  /** The comparisons of CPU time, by table and row. */
  readonly times: Readonly<Record<string, Readonly<Record<string, SavedRow>>>>;
  /** The other tables, by name. */
  readonly counts: Readonly<Record<string, SavedCounts>>;
}

/** Where figures come from. */
export interface Source {
  /** Pipit's commit, the version of Node.js, and the machine. */
  readonly machine: string;
  /** The rivals' versions. */
  readonly versions: string;
}

/** One workload, with the samples of both modes. */
export interface SavedRow extends Comparison, Source {
  readonly title: string;
}

/** A table that is published as it was printed. */
interface SavedCounts extends Source {
  readonly lines: readonly Readonly<Record<string, string>>[];
}

/** The text of a section whose benchmark has not been saved. */
export const notMeasured = "No results are saved.";

/** The rivals in the README's table, with their languages. */
const summarized = { "grpc-js": "Node", "grpc-go": "Go", tonic: "Rust" };

/** Sharing a core may favor one side. Ratios of the two modes that differ by more than this factor are marked. */
const tolerance = 1.2;

/** Whether a side is one of Pipit's setups: `Pipit`, or `Pipit, with Zod`. */
export function isPipit(side: string): boolean {
  return side.startsWith("Pipit");
}

/** The generated sections, by the page's path from the root and by the name of their markers. */
export function sectionsOf({ times, counts }: Results): Record<string, Record<string, string>> {
  const rowsOf = (...tables: string[]): SavedRow[] => tables.flatMap((table) => Object.values(times[table] ?? {}));
  const timesOf = (table: string): [string, string] => [table, timeTable(rowsOf(table), "µs")];
  return {
    "README.md": { results: summaryOf(rowsOf("workloads", "methods"), times["calls"]?.["echo"]) },
    "docs/benchmarks.md": {
      sources: sourcesOf([...rowsOf(...Object.keys(times)), ...Object.values(counts)]),
      ...Object.fromEntries(["workloads", "methods", "clients", "calls", "lists"].map(timesOf)),
      features: oneRivalTable(rowsOf("features", "tuning"), ["baseline", "÷ baseline"]),
      native: oneRivalTable(rowsOf("native"), ["fastest rival", "÷ that rival"]),
      protobuf: oneRivalTable(rowsOf("protobuf"), ["fastest rival", "÷ that rival"]),
      memory: memoryTable(rowsOf("workloads", "methods", "clients")),
      incidents: countTable(counts["incidents"]),
      distance: countTable(counts["distance"]),
      startup: timeTable(rowsOf("startup"), "ms"),
    },
  };
}

/** The ratio from a shared core, or the one that is worse for Pipit if the modes disagree. */
export function publishedRatio(
  { cpuUs }: Comparison,
  ours: string,
  rival: string,
): Ratio & { readonly isMarked: boolean } {
  const [together, turns] = [cpuUs.together, cpuUs.turns].map((samples) =>
    ratioOf(samples?.[ours] ?? [], samples?.[rival] ?? []),
  ) as [Ratio, Ratio];
  const [better, worse] = together.value < turns.value ? [together, turns] : [turns, together];
  const isMarked = worse.value > better.value * tolerance;
  return { ...(isMarked ? worse : together), isMarked };
}

/** The README's section: the best, median and worst ratio for each rival, the memory, and the cost of a JSON call. */
function summaryOf(rows: readonly SavedRow[], jsonCall: SavedRow | undefined): string {
  if (rows.length === 0 || jsonCall === undefined) return notMeasured;
  const ratios = (rival: string): number[] =>
    rows.filter((row) => rival in row.peakMiB).map((row) => publishedRatio(row, "Pipit", rival).value);
  const peaks = (side: string): string => {
    const all = rows.filter((row) => side in row.peakMiB).map((row) => peakOf(row, side));
    return `${Math.min(...all)} to ${Math.max(...all)} MiB`;
  };
  const lines = Object.entries(summarized).map(([rival, language]) => {
    const all = ratios(rival);
    return [
      `${rival} (${language})`,
      ...[Math.min(...all), median(all), Math.max(...all)].map(twoDigits),
      peaks(rival),
    ];
  });
  const json = (rival: string): string => twoDigits(publishedRatio(jsonCall, "Pipit, with Zod", rival).value);
  return `As a gRPC server, Pipit typically needs ${twoDigits(median(ratios("grpc-js")))} of the CPU time of grpc-js. The table divides Pipit's CPU time per call by that of each
tuned rival, over up to ${rows.length} workloads. Below 1, Pipit is faster.

${markdownTable(["rival", "best workload", "median", "worst workload", "rival's memory"], lines)}

Pipit needs ${peaks("Pipit")} of memory. A JSON call of 1 kB with Zod takes ${json("tRPC")} times the CPU time of tRPC, and ${json("Hono")} times that of Hono.
The [benchmarks](docs/benchmarks.md) have every workload, with its confidence interval.`;
}

/** Has a column for each rival. */
function timeTable(rows: readonly SavedRow[], unit: "µs" | "ms"): string {
  const rivals = rivalsOf(rows);
  const cellsOf = (row: SavedRow, ours: string): string[] =>
    rivals.map((rival) => (rival in row.peakMiB ? ratioCell(row, ours, rival) : ""));
  return tableOfSetups(
    rows,
    unit,
    rivals.map((rival) => `÷ ${rival}`),
    cellsOf,
  );
}

/** Shows only the rival that is fastest in each line. */
function oneRivalTable(rows: readonly SavedRow[], titles: readonly [rival: string, ratio: string]): string {
  return tableOfSetups(rows, "µs", titles, (row, ours) => {
    const ratio = (rival: string): number => publishedRatio(row, ours, rival).value;
    const fastest = rivalsOf([row]).reduce((a, b) => (ratio(b) > ratio(a) ? b : a));
    return [fastest, ratioCell(row, ours, fastest)];
  });
}

/** Has a line for each of Pipit's setups in each row. Its time is from the turns, since processes that share a core evict each other's caches. */
function tableOfSetups(
  rows: readonly SavedRow[],
  unit: "µs" | "ms",
  titles: readonly string[],
  cellsOf: (row: SavedRow, ours: string) => string[],
): string {
  if (rows.length === 0) return notMeasured;
  const lines = rows.flatMap((row) =>
    sidesOf([row])
      .filter(isPipit)
      .map((ours) => {
        const time = median(row.cpuUs.turns?.[ours] ?? []) / (unit === "ms" ? 1000 : 1);
        return [`${row.title}${ours.slice("Pipit".length)}`, twoDigits(time), ...cellsOf(row, ours)];
      }),
  );
  return markdownTable(["workload", `Pipit, ${unit}`, ...titles], lines);
}

function ratioCell(row: SavedRow, ours: string, rival: string): string {
  const ratio = publishedRatio(row, ours, rival);
  return `${describeRatio(ratio, 2)}${ratio.isMarked ? " †" : ""}`;
}

function memoryTable(rows: readonly SavedRow[]): string {
  if (rows.length === 0) return notMeasured;
  const sides = sidesOf(rows);
  const lines = rows.map((row) => [
    row.title,
    ...sides.map((side) => (side in row.peakMiB ? String(peakOf(row, side)) : "")),
  ]);
  return markdownTable(["peak resident memory, MiB", ...sides], lines);
}

function countTable(counts: SavedCounts | undefined): string {
  if (counts === undefined) return notMeasured;
  const lines = counts.lines.map((line) => Object.values(line));
  return markdownTable(Object.keys(counts.lines[0] ?? {}), lines);
}

function sidesOf(rows: readonly SavedRow[]): string[] {
  return [...new Set(rows.flatMap(({ peakMiB }) => Object.keys(peakMiB)))];
}

function rivalsOf(rows: readonly SavedRow[]): string[] {
  return sidesOf(rows).filter((side) => !isPipit(side));
}

/** The highest of the rounds. With 300 methods, some processes take twice the memory of others, which a median hides. */
function peakOf({ peakMiB }: SavedRow, side: string): number {
  return Math.round(Math.max(...(peakMiB[side] ?? [])));
}

/** Rows are saved one by one, so they can have several sources until all are measured again. */
function sourcesOf(sources: readonly Source[]): string {
  const machines = new Set(sources.map(({ machine }) => machine));
  const rivals = new Set(sources.flatMap(({ versions }) => versions.split(/[,;] /)).filter((rival) => rival !== ""));
  return `The figures are those of ${[...machines].join("; and of ")}.\n\nThe rivals are ${[...rivals].join(", ")}.`;
}

function markdownTable(titles: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  return [line(titles), `|---|${"--:|".repeat(titles.length - 1)}`, ...rows.map(line)].join("\n");
}

function twoDigits(value: number): string {
  return value.toLocaleString("en-US", { minimumSignificantDigits: 2, maximumSignificantDigits: 2 });
}
