import { mkdirSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { type ControlPlan, readControlPlan } from "../control-plan.ts";
import { countOf } from "../count-of.ts";
import { type FileFormat, readMeasurements } from "../measurements/measurements-file.ts";
import type { BadRow } from "../measurements/raw-rows.ts";
import { progressIfLong } from "../progress.ts";
import { arrangementNotes } from "./chart-notes.ts";
import { computeCharts } from "./compute-charts.ts";
import { htmlReport } from "./html-report.ts";
import { textOverview } from "./overview.ts";
import { planForFile } from "./plan-for-file.ts";
import { planHint, refuseUnmatched } from "./plan-notes.ts";
import { violationsCsv, violationsOf } from "./violations.ts";

/** Options of {@link runFile}. */
export interface FileOptions {
  readonly csvPath: string;
  readonly format: FileFormat;
  /** Without a plan, the readings are charted but not judged. */
  readonly planPath: string | undefined;
  /** Folder that the report is written to. */
  readonly out: string;
  readonly signal: AbortSignal;
}

/** Most bad rows, and most incomplete subgroups, that are printed. The report has more. */
const maxListed = 50;

/**
 * Charts a file's measurements and writes a report.
 *
 * @throws UnusableFile if there is nothing to read; Error if the plan is wrong
 */
export async function runFile(options: FileOptions): Promise<void> {
  const { csvPath, format, planPath, out, signal } = options;
  const plan: ControlPlan = planPath === undefined ? new Map() : readControlPlan(planPath);
  const file = readMeasurements({ path: csvPath, format: { ...format, planned: [...plan.keys()] } });
  const { rows, bad, badCount } = file;
  const notes = [file.columns, ...file.assumptions, ...file.warnings];
  const measurements = countOf(rows.length, "measurement");
  const badRows = countOf(badCount, "bad row");
  for (const note of notes) console.log(note);
  printByLine(csvPath, bad, badCount);
  if (badCount > 0) console.log(`${badRows} left out, ${measurements} read`);

  const planned = planForFile(plan, file, csvPath);
  if (planPath !== undefined) refuseUnmatched(plan, planned, planPath);
  const arrangements = arrangementNotes(planned);
  for (const note of [...arrangements, ...planned.flatMap((chart) => chart.notes)]) console.log(note);
  const hint = planHint(planned, planPath !== undefined);
  if (hint !== undefined) console.log(`${hint.step}\n${hint.json}`);
  printByLine(
    csvPath,
    planned.flatMap(({ leftOut }) => leftOut),
  );

  const { reported } = await computeCharts(planned, signal);
  const violationCount = reported.reduce((sum, chart) => sum + chart.outsideCount + chart.signalCount, 0);

  createFolder(out);
  const page = join(out, "report.html");
  const table = join(out, "violations.csv");
  // A report is passed on, so it names the file without its folder.
  const name = basename(csvPath);
  await writeFile(
    page,
    htmlReport({
      file: name,
      notes: [...notes.map((note) => note.replace(csvPath, () => name)), ...arrangements],
      hint,
      characteristics: reported,
      bad,
      badCount,
    }),
    { signal },
  );
  const progress = progressIfLong(violationCount, "violations written");
  const csv = violationsCsv(violationsOf(reported), () => progress?.advance());
  await writeFile(table, csv, { signal });
  progress?.end();
  console.log(`\n${textOverview(reported)}\n`);
  console.log(`${measurements}, ${countOf(violationCount, "violation")}, ${badRows}`);
  console.log(`Report: ${page}\nViolations: ${table}`);
}

function createFolder(path: string): void {
  try {
    mkdirSync(path, { recursive: true });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const reason = code === "EEXIST" || code === "ENOTDIR" ? "a file is in the way" : message;
    throw new Error(`Cannot create the folder ${path}: ${reason}. Choose another folder with --out`, { cause: error });
  }
}

function printByLine(path: string, problems: readonly BadRow[], total = problems.length): void {
  for (const { line, reason } of problems.slice(0, maxListed)) console.log(`${path}:${line}: ${reason}`);
  if (total > maxListed) console.log(`… and ${total - maxListed} more, in the report`);
}
