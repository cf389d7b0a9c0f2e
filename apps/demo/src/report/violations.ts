import type { Alarm, Specification } from "../contracts/index.ts";
import { judge } from "../inspection/judge.ts";
import type { MeasurementRow } from "../measurements/reading-columns.ts";
import type { Readings } from "../measurements/readings.ts";
import { markedRules } from "../statistics/chart-statistics.ts";
import { describeRule, isBeyondLimits, ruleDescriptions } from "../statistics/nelson-rules.ts";
import type { ChartHistory } from "./chart-history.ts";
import { formatCharted } from "./format-number.ts";
import { formatTime, type TimeFormat, timeFormatOf } from "./format-time.ts";
import type { PlannedChart } from "./plan-for-file.ts";

const nelsonRules = Object.keys(ruleDescriptions).map(Number);

/**
 * Where a spreadsheet would begin a formula, unless an apostrophe comes first. In many locales, Excel splits a line at semicolons, and so
 * ignores the quotes around a field.
 */
const formulaStart = /(?:^|[;\t\r\n])(?=[ "]*[=+\-@])/g;

/** A problem in the file that a person should look at. */
export interface Violation {
  /** Line in the file, from 1: of the measurement, or of the one that completed the point. */
  readonly line: number;
  /** Formatted; empty if the file has no times. */
  readonly time: string;
  readonly station: string;
  readonly characteristic: string;
  /** A reading as the file has it, or a point with the digits of its chart's limits. */
  readonly value: number;
  /** `specification`, `location chart` or `spread chart`. */
  readonly kind: string;
  readonly detail: string;
}

/** The violation of a measurement outside its specification limits; undefined if it is inside. */
export function outOfSpecification(
  row: MeasurementRow,
  specification: Specification,
  timeFormat: TimeFormat = formatTime,
): Violation | undefined {
  const verdict = judge(row.value, specification);
  if (verdict !== "below" && verdict !== "above") return undefined;
  const limit = verdict === "below" ? specification.lower : specification.upper;
  return {
    line: row.line,
    time: timeFormat(row),
    station: row.station,
    value: row.value,
    characteristic: specification.characteristic,
    kind: "specification",
    detail: `${verdict} the ${verdict === "below" ? "lower" : "upper"} limit ${limit}`,
  };
}

/** A point that violates a Nelson rule. */
export type Signal = Pick<Alarm, "chart" | "rule" | "point" | "value" | "description">;

/** Every point beyond the control limits, and the point that completes each other pattern. */
export function* signalsOf(history: ChartHistory): Generator<Signal> {
  for (const index of signalledPoints(history)) yield* signalsAt(history, index);
}

/** The indices of the points that may have a signal. Most points have none, and cost only this test. */
function signalledPoints({ limits, location, spread, alarms }: ChartHistory): number[] {
  if (limits === undefined) return [];
  const indices: number[] = [];
  for (let index = 0; index < location.length; index++) {
    const isSignalled =
      alarms[index] !== 0 ||
      isBeyondLimits(location[index] as number, limits.location, "location") ||
      isBeyondLimits(spread[index] as number, limits.spread, "spread");
    if (isSignalled) indices.push(index);
  }
  return indices;
}

function signalsAt(history: ChartHistory, index: number): Signal[] {
  const { limits, alarms } = history;
  if (limits === undefined) return [];
  const signals: Signal[] = [];
  for (const chart of ["location", "spread"] as const) {
    const value = history[chart][index] as number;
    const raised = chart === "location" ? nelsonRules.filter((rule) => ((alarms[index] ?? 0) & (1 << rule)) !== 0) : [];
    for (const rule of markedRules(value, limits[chart], chart, raised))
      signals.push({ chart, rule, point: index + 1, value, description: describeRule(rule, chart) });
  }
  return signals;
}

/** The violations of all charts, by line. They are generated on demand, since each reading may have several. */
export function violationsOf(
  charts: readonly (PlannedChart & { readonly history: ChartHistory })[],
): Generator<Violation> {
  return mergeByLine(charts.flatMap((chart) => [specificationViolations(chart), ruleViolations(chart, chart.history)]));
}

/** Every reading is compared with the specification, also if its subgroup is not charted. */
export function* specificationViolations({ rows, specification }: PlannedChart): Generator<Violation> {
  const timeFormat = timeFormatOf(rows);
  for (const row of rows) {
    const violation = outOfSpecification(row, specification, timeFormat);
    if (violation !== undefined) yield violation;
  }
}

/** The signals of a characteristic's charts, by line. */
export function* ruleViolations({ charted, specification }: PlannedChart, history: ChartHistory): Generator<Violation> {
  const { characteristic, subgroupSize } = specification;
  const timeFormat = timeFormatOf(charted);
  const lastReadingOf = (index: number): MeasurementRow => charted.at((index + 1) * subgroupSize - 1) as MeasurementRow;
  for (const index of signalledPoints(history).sort((a, b) => lastReadingOf(a).line - lastReadingOf(b).line)) {
    for (const signal of signalsAt(history, index)) {
      const value = Number(formatCharted(signal.value, history.limits?.[signal.chart]));
      yield ruleViolation({ ...signal, value }, { ...lastReadingOf(index), characteristic }, timeFormat);
    }
  }
}

/** A stable merge of sources that are each sorted by line. */
function* mergeByLine(sources: readonly Iterable<Violation>[]): Generator<Violation> {
  if (sources.length <= 1) return yield* sources[0] ?? [];
  const half = sources.length >> 1;
  const right = mergeByLine(sources.slice(half));
  let next = right.next();
  for (const violation of mergeByLine(sources.slice(0, half))) {
    for (; !next.done && next.value.line < violation.line; next = right.next()) yield next.value;
    yield violation;
  }
  for (; !next.done; next = right.next()) yield next.value;
}

/** The number of readings outside the specification limits. */
export function countOutside(rows: Readings, specification: Specification): number {
  let count = 0;
  for (const { value } of rows) {
    const verdict = judge(value, specification);
    if (verdict === "below" || verdict === "above") count++;
  }
  return count;
}

/** The violation of a signal, located at the last reading of its point. */
export function ruleViolation(
  { value, chart, rule, description, point }: Signal,
  row: MeasurementRow,
  timeFormat: TimeFormat = formatTime,
): Violation {
  const { line, station, characteristic, sample } = row;
  const detail = `rule ${rule}, point ${point}: ${description}${sample === undefined ? "" : ` (sample ${sample})`}`;
  return { line, time: timeFormat(row), station, characteristic, value, kind: `${chart} chart`, detail };
}

/** Formats violations as CSV (RFC 4180) with a header, in chunks of whole lines. Lines end in LF. */
export function* violationsCsv(violations: Iterable<Violation>, onLine?: () => void): Generator<string> {
  // Excel reads UTF-8 only after a byte order mark.
  let chunk = "\uFEFFline,timestamp,station,characteristic,value,kind,detail\n";
  for (const { line, time, station, characteristic, value, kind, detail } of violations) {
    chunk += `${line},${time},${csvText(station)},${csvText(characteristic)},${value},${kind},${csvText(detail)}\n`;
    onLine?.();
    if (chunk.length < 65_536) continue;
    yield chunk;
    chunk = "";
  }
  yield chunk;
}

function csvText(text: string): string {
  const plain = text.replace(formulaStart, "$&'");
  return /[",\r\n]/.test(plain) ? `"${plain.replaceAll('"', '""')}"` : plain;
}
