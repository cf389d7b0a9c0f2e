import { mkdirSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { readControlPlan } from "../control-plan.ts";
import { countOf } from "../count-of.ts";
import { type FileFormat, readMeasurements } from "../measurements/measurements-file.ts";
import type { BadRow } from "../measurements/raw-rows.ts";
import { progressIfLong } from "../progress.ts";
import { textTable } from "../text-table.ts";
import { computeCharts } from "./compute-charts.ts";
import { htmlReport, type ReportedCharacteristic } from "./html-report.ts";
import { isJudged } from "./overview.ts";
import { planForFile, type PlannedChart } from "./plan-for-file.ts";
import { planNotes } from "./plan-notes.ts";
import { violationsCsv, violationsOf } from "./violations.ts";

/** Options of {@link runFile}. */
export interface FileOptions {
  readonly csvPath: string;
  readonly format: FileFormat;
  readonly planPath: string;
  /** Whether the user gave no plan, so that `planPath` is that of the sample data. */
  readonly isSamplePlan?: boolean | undefined;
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
  const { csvPath, format, planPath, isSamplePlan, out, signal } = options;
  const plan = readControlPlan(planPath);
  const file = readMeasurements({ path: csvPath, format: { ...format, planned: [...plan.keys()] } });
  const { rows, bad, badCount } = file;
  const notes = [file.columns, ...file.assumptions, ...file.warnings];
  const measurements = countOf(rows.length, "measurement");
  const badRows = countOf(badCount, "bad row");
  for (const note of notes) console.log(note);
  printByLine(csvPath, bad, badCount);
  if (badCount > 0) console.log(`${badRows} left out, ${measurements} read`);

  const planned = planForFile(plan, file, csvPath).map((chart) => (isSamplePlan ? noteSampleLimits(chart) : chart));
  for (const note of planned.flatMap((chart) => [chart.arrangement, ...chart.notes])) console.log(note);
  for (const { arrangement } of planned) notes.push(arrangement);
  for (const note of planNotes(plan, planned, isSamplePlan ?? false)) {
    console.log(note);
    notes.push(note);
  }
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
      notes: notes.map((note) => note.replace(csvPath, () => name)),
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
  console.log(`\n${summaryTable(reported)}\n`);
  console.log(`${measurements}, ${countOf(violationCount, "violation")}, ${badRows}`);
  console.log(`Report: ${page}\nViolations: ${table}`);
}

/** A user's characteristic may have the same name as one of the sample. */
function noteSampleLimits(chart: PlannedChart): PlannedChart {
  const { characteristic, lower, upper, unit } = chart.specification;
  if (lower === undefined) return chart;
  const note = `"${characteristic}" is judged by the limits of the demo's sample, ${lower} to ${upper} ${unit}. For your own, add --plan`;
  return { ...chart, notes: [...chart.notes, note] };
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

function summaryTable(reported: readonly ReportedCharacteristic[]): string {
  return textTable(
    ["characteristic", "measurements", "out of specification", "points", "alarms"],
    reported.map(({ specification, rows, outsideCount, signalCount, history }) => [
      specification.characteristic,
      String(rows.length),
      isJudged(specification) ? String(outsideCount) : "not judged",
      String(history.location.length),
      String(signalCount),
    ]),
  );
}
