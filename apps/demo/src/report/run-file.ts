import { mkdirSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { Specification } from "../contracts/index.ts";
import { readControlPlan } from "../control-plan.ts";
import { countOf } from "../count-of.ts";
import { type FileFormat, type MeasurementRow, readMeasurements } from "../measurements/measurements-file.ts";
import type { BadRow } from "../measurements/raw-rows.ts";
import { textTable } from "../text-table.ts";
import { computeCharts } from "./compute-charts.ts";
import { htmlReport, type ReportedCharacteristic } from "./html-report.ts";
import { planForFile } from "./plan-for-file.ts";
import { outOfSpecification, ruleViolation, type Violation, violationsCsv } from "./violations.ts";

/** Options of {@link runFile}. */
export interface FileOptions {
  readonly csvPath: string;
  readonly format: FileFormat;
  readonly planPath: string;
  /** Folder that the report is written to. */
  readonly out: string;
  readonly signal: AbortSignal;
}

/** Most bad rows, and most incomplete subgroups, that are printed. The report has more. */
const maxListed = 50;

/**
 * Sends a file's measurements to the charts service and writes a report.
 *
 * @throws UnusableFile if there is nothing to read; Error if the plan is wrong
 */
export async function runFile({ csvPath, format, planPath, out, signal }: FileOptions): Promise<void> {
  const plan = readControlPlan(planPath);
  const file = readMeasurements({ path: csvPath, format: { ...format, planned: [...plan.keys()] } });
  const { rows, bad } = file;
  const notes = [file.columns, ...file.warnings];
  const [measurements, badRows] = [countOf(rows.length, "measurement"), countOf(bad.length, "bad row")];
  for (const note of notes) console.log(note);
  printByLine(csvPath, bad);
  if (bad.length > 0) console.log(`${badRows} left out, ${measurements} read`);

  const planned = planForFile(plan, file, csvPath);
  for (const note of planned.flatMap((chart) => [chart.arrangement, ...chart.notes])) console.log(note);
  printByLine(
    csvPath,
    planned.flatMap(({ leftOut }) => leftOut),
  );

  const reported = await computeCharts(planned, signal);
  const violations = reported.flatMap(violationsOf).sort((a, b) => a.line - b.line);

  mkdirSync(out, { recursive: true });
  const [page, table] = [join(out, "report.html"), join(out, "violations.csv")];
  // A report is passed on, so it names the file without its folder.
  const name = basename(csvPath);
  writeFileSync(
    page,
    htmlReport({
      file: name,
      notes: notes.map((note) => note.replace(csvPath, () => name)),
      characteristics: reported,
      violations,
      bad,
    }),
  );
  writeFileSync(table, violationsCsv(violations));
  console.log(`\n${summaryTable(reported)}\n`);
  console.log(`${measurements}, ${countOf(violations.length, "violation")}, ${badRows}`);
  console.log(`Report: ${page}\nViolations: ${table}`);
}

function printByLine(path: string, problems: readonly BadRow[]): void {
  for (const { line, reason } of problems.slice(0, maxListed)) console.log(`${path}:${line}: ${reason}`);
  if (problems.length > maxListed) console.log(`… and ${problems.length - maxListed} more, in the report`);
}

function outside(rows: readonly MeasurementRow[], specification: Specification): Violation[] {
  return rows.flatMap((row) => outOfSpecification(row, specification) ?? []);
}

/** Every reading is compared with the specification, also if its subgroup is not charted. */
function violationsOf({ specification, rows, charted, signals }: ReportedCharacteristic): Violation[] {
  const { characteristic, subgroupSize } = specification;
  const lastReadingOf = (point: number): MeasurementRow => ({
    ...(charted[point * subgroupSize - 1] as MeasurementRow),
    characteristic,
  });
  return outside(rows, specification).concat(signals.map((each) => ruleViolation(each, lastReadingOf(each.point))));
}

function summaryTable(reported: readonly ReportedCharacteristic[]): string {
  return textTable(
    ["characteristic", "measurements", "out of specification", "points", "alarms"],
    reported.map(({ specification, rows, signals, history: { points } }) => [
      specification.characteristic,
      String(rows.length),
      String(outside(rows, specification).length),
      String(points.length),
      String(signals.length),
    ]),
  );
}
