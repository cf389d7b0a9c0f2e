import type { Alarm, Specification } from "../contracts/index.ts";
import { judge } from "../inspection/judge.ts";
import type { MeasurementRow } from "../measurements/measurements-file.ts";
import { describeRule, violatedRules } from "../statistics/nelson-rules.ts";
import type { ChartHistory } from "./chart-history.ts";

/** A problem in the file that a person should look at. */
export interface Violation {
  /** Line in the file, from 1: of the measurement, or of the one that completed the point. */
  readonly line: number;
  readonly time: Date | undefined;
  readonly station: string;
  readonly characteristic: string;
  readonly value: number;
  /** `specification`, `location chart` or `spread chart`. */
  readonly kind: string;
  readonly detail: string;
}

/** The violation of a measurement outside its specification limits; undefined if it is inside. */
export function outOfSpecification(row: MeasurementRow, specification: Specification): Violation | undefined {
  const verdict = judge(row.value, specification);
  if (verdict !== "below" && verdict !== "above") return undefined;
  const limit = verdict === "below" ? specification.lower : specification.upper;
  return {
    ...row,
    characteristic: specification.characteristic,
    kind: "specification",
    detail: `${verdict} the ${verdict === "below" ? "lower" : "upper"} limit ${limit}`,
  };
}

/** A point that violates a Nelson rule. */
export type Signal = Pick<Alarm, "chart" | "rule" | "point" | "value" | "description">;

/**
 * Every point beyond the control limits, and the point that completes each other pattern. The alarms do not suffice: to avoid duplicate
 * tickets, consecutive points beyond the limits raise only one.
 */
export function signalsOf({ limits, points, alarms }: ChartHistory): Signal[] {
  if (limits === undefined) return [];
  const signals: Signal[] = alarms.filter(({ rule }) => rule !== 1);
  for (const chart of ["location", "spread"] as const) {
    for (const { number, [chart]: value } of points) {
      if (value === null || !violatedRules([value], limits[chart], chart).includes(1)) continue;
      signals.push({ chart, rule: 1, point: number, value, description: describeRule(1, chart) });
    }
  }
  return signals.sort((a, b) => a.point - b.point || a.chart.localeCompare(b.chart) || a.rule - b.rule);
}

/** The violation of a signal, located at the last reading of its point. */
export function ruleViolation(
  { value, chart, rule, description, point }: Signal,
  { line, time, station, characteristic, sample }: MeasurementRow,
): Violation {
  const detail = `rule ${rule}, point ${point}: ${description}${sample === undefined ? "" : ` (sample ${sample})`}`;
  return { line, time, station, characteristic, value, kind: `${chart} chart`, detail };
}

/** Formats violations as CSV (RFC 4180) with a header. Lines end in LF. */
export function violationsCsv(violations: readonly Violation[]): string {
  const lines = violations.map(({ line, time, station, characteristic, value, kind, detail }) =>
    [String(line), time?.toISOString() ?? "", station, characteristic, String(value), kind, detail]
      .map(quoted)
      .join(","),
  );
  return `${["line,timestamp,station,characteristic,value,kind,detail", ...lines].join("\n")}\n`;
}

function quoted(field: string): string {
  // A spreadsheet would run a field that begins like this as a formula. The quote makes it text. Negative numbers need none.
  const plain = /^[=+\-@\t]/.test(field) && Number.isNaN(Number(field)) ? `'${field}` : field;
  return /[",\r\n]/.test(plain) ? `"${plain.replaceAll('"', '""')}"` : plain;
}
