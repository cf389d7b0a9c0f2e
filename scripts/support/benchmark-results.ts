/** Derives the README's chart and the first table of docs/benchmarks.md from the saved results of `bench realistic`. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../tooling/repository.ts";

/** What `npm run bench -- realistic --save` stores. */
export interface Results {
  readonly machine: string;
  readonly rows: readonly ResultRow[];
}

/** One workload: each system's CPU time per call relative to the anchor's, as the median of the runs. */
export interface ResultRow {
  readonly name: string;
  readonly about: string;
  readonly ratios: Readonly<Record<string, number>>;
}

/** The path of the saved results, from the root. */
export const resultsPath = "bench/realistic/results.json";

const colors = { Pipit: "#e8590c", tonic: "#1c7ed6", "grpc-go": "#0ca678", "grpc-js": "#868e96" };

/** The server workloads that the chart shows, with their titles. Pipit does not win them all. */
const charted = {
  "a-meta": "1,000 calls in flight, with metadata",
  b: "200 connections, one call each, with metadata",
  c: "2,000 calls/s, with metadata",
  e: "10 kB reply of 100 records",
  f: "1 MiB each way",
};

/** The expected content of each derived file, by its path from the root. */
export function benchmarkFiles(): Map<string, string> {
  const read = (path: string): string => readFileSync(join(root, path), "utf8");
  const results = JSON.parse(read(resultsPath)) as Results;
  const page = read("docs/benchmarks.md").replace(/(?<=<!-- results -->\n)[^]*(?=<!-- end of results -->)/, () =>
    tableOf(results),
  );
  return new Map([
    ["docs/benchmarks.md", page],
    ["docs/images/benchmark.svg", chartOf(results)],
  ]);
}

function tableOf({ machine, rows }: Results): string {
  const lines = rows.map(({ about, ratios }) => {
    const [own, ...others] = Object.keys(colors).map((system) => format(ratios[system]));
    return `| ${about} | **${own}** | ${others.join(" | ")} |\n`;
  });
  const head = `| workload | ${Object.keys(colors).join(" | ")} |\n|---|--:|--:|--:|--:|\n`;
  return `\n${head}${lines.join("")}\n${machine}.\n\n`;
}

function chartOf({ rows }: Results): string {
  const groups = Object.entries(charted).map(([name, title]) => {
    const { ratios } = rows.find((row) => row.name === name) as ResultRow;
    const multiples = Object.keys(colors).map((system) => (ratios[system] as number) / (ratios["Pipit"] as number));
    return { title, multiples };
  });
  const [left, barsWidth, groupHeight] = [72, 600, 94];
  const scale = barsWidth / Math.max(...groups.flatMap(({ multiples }) => multiples));
  const shapes = groups.flatMap(({ title, multiples }, i) => [
    `<text x="16" y="${58 + i * groupHeight}" font-weight="600">${title}</text>`,
    ...Object.entries(colors).map(([system, color], j) => {
      const [y, multiple] = [66 + i * groupHeight + j * 16, multiples[j] as number];
      const width = Math.round(multiple * scale);
      const bar = `<rect x="${left}" y="${y}" width="${width}" height="13" fill="${color}"/>`;
      return `<text x="16" y="${y + 11}">${system}</text>${bar}<text x="${left + width + 6}" y="${y + 11}">${format(multiple)}×</text>`;
    }),
  ]);
  const height = 50 + groups.length * groupHeight;
  return `<svg xmlns="http://www.w3.org/2000/svg" width="730" height="${height}" viewBox="0 0 730 ${height}" font-family="system-ui, sans-serif" font-size="12" fill="#212529">
<rect width="730" height="${height}" rx="6" fill="#fff"/>
<text x="16" y="28" font-size="15" font-weight="600">CPU time per call of a gRPC server, relative to Pipit (lower is better)</text>
${shapes.join("\n")}
</svg>
`;
}

function format(ratio: number | undefined): string {
  return ratio === undefined ? "" : ratio.toFixed(ratio < 2 ? 2 : 1);
}
