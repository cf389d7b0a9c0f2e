import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Specification, Stations } from "../contracts/index.ts";
import { formatControlPlan, readControlPlan } from "../control-plan.ts";
import { countOf } from "../count-of.ts";
import { chartsOf } from "../processes/connect.ts";
import { Progress } from "../progress.ts";
import { writeSpool } from "../stations/measurement-spool.ts";
import { type FileFormat, type MeasurementRow, readMeasurements } from "../measurements/measurements-file.ts";
import type { BadRow } from "../measurements/raw-rows.ts";
import { startSystem, type System } from "../supervisor/start-system.ts";
import { textTable } from "../text-table.ts";
import { readChartHistory } from "./chart-history.ts";
import { htmlReport, type ReportedCharacteristic } from "./html-report.ts";
import { planForFile } from "./plan-for-file.ts";
import { outOfSpecification, ruleViolation, signalsOf, type Violation, violationsCsv } from "./violations.ts";

/** Options of {@link runFile}. */
export interface FileOptions {
  readonly csvPath: string;
  readonly format: FileFormat;
  readonly planPath: string;
  /** Folder that the report is written to. */
  readonly out: string;
  readonly signal: AbortSignal;
}

/** How often the station's progress is requested, in milliseconds. */
const pollMs = 100;

/** Most bad rows, and most incomplete subgroups, that are printed. The report has more. */
const maxListed = 50;

/**
 * Sends a file's measurements through the system and writes a report.
 *
 * @returns whether every charted measurement was recorded
 * @throws UnusableFile if there is nothing to read; Error if the plan is wrong
 */
export async function runFile({ csvPath, format, planPath, out, signal }: FileOptions): Promise<boolean> {
  const file = readMeasurements({ path: csvPath, format });
  const { rows, bad, warnings } = file;
  const [measurements, badRows] = [countOf(rows.length, "measurement"), countOf(bad.length, "bad row")];
  for (const warning of warnings) console.log(warning);
  printByLine(csvPath, bad);
  if (bad.length > 0) console.log(`${badRows} left out, ${measurements} read`);

  const planned = planForFile(readControlPlan(planPath), file, csvPath);
  for (const note of planned.flatMap(({ notes }) => notes)) console.log(note);
  printByLine(
    csvPath,
    planned.flatMap(({ leftOut }) => leftOut),
  );

  const folder = mkdtempSync(join(tmpdir(), "pipit-demo-plan-"));
  const [fittedPlan, spool] = [join(folder, "plan.json"), join(folder, "measurements")];
  let system: System | undefined;
  try {
    const plan = new Map(planned.map(({ specification }) => [specification.characteristic, specification]));
    writeFileSync(fittedPlan, formatControlPlan(plan));
    writeSpool(spool, new Map(planned.map(({ specification, charted }) => [specification.characteristic, charted])));
    system = await startSystem({
      planPath: fittedPlan,
      file: spool,
      counts: { stations: 1, inspection: 2, charts: 2, "non-conformance": 2, operators: 0 },
      signal,
      onStep: (step) => console.log(`${step} …`),
    });
    const total = planned.reduce((sum, { charted }) => sum + charted.length, 0);
    if (total > 0) await follow(system, total, signal);
    const charts = chartsOf(system.client);
    const summaries = new Map((await charts.list({})).charts.map((summary) => [summary.characteristic, summary]));

    const reported: ReportedCharacteristic[] = [];
    let complete = true;
    for (const chart of planned) {
      const { specification, charted } = chart;
      const summary = summaries.get(specification.characteristic);
      const history = await readChartHistory(charts, summary);
      reported.push({ ...chart, history, signals: signalsOf(history) });
      complete &&=
        (summary?.measurementCount ?? 0) === charted.length &&
        (summary?.outOfSpecification ?? 0) === outside(charted, specification).length;
    }
    const violations = reported.flatMap(violationsOf).sort((a, b) => a.line - b.line);

    mkdirSync(out, { recursive: true });
    const [page, table] = [join(out, "report.html"), join(out, "violations.csv")];
    writeFileSync(page, htmlReport({ file: basename(csvPath), characteristics: reported, violations, bad }));
    writeFileSync(table, violationsCsv(violations));
    console.log(`\n${summaryTable(reported)}\n`);
    console.log(`${measurements}, ${countOf(violations.length, "violation")}, ${badRows}`);
    if (!complete) console.error("The charts' counts are not those of the file");
    console.log(`Report: ${page}\nViolations: ${table}`);
    return complete;
  } finally {
    await system?.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Shows the progress until the whole file is recorded. */
async function follow({ client }: System, total: number, signal: AbortSignal): Promise<void> {
  const stations = client.service(Stations);
  const progress = new Progress(total, "measurements");
  let shown = 0;
  while (true) {
    const [station] = (await stations.progress({}, { signal, waitForReady: true })).stations;
    if (station !== undefined && station.acknowledged > shown) {
      progress.advance(station.acknowledged - shown);
      shown = station.acknowledged;
    }
    if (station?.finished === true) break;
    await sleep(pollMs, undefined, { signal });
  }
  progress.end();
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
