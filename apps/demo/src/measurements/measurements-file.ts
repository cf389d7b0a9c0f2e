import { quote, readTextFile, UnusableFile } from "../text-file.ts";
import { type ColumnChoice, type Header, listColumns, type SampleKind, usualHeader } from "./columns.ts";
import { type DecimalMark, type NumberFormat, numberFormatOf, readNumber } from "./numbers.ts";
import { type BadRow, collectRows, type RawRow } from "./raw-rows.ts";
import type { Refuse } from "./refuse.ts";
import { findTable, type Table } from "./table.ts";
import { type DateOrder, dateOrderOf, hasDate, readTime } from "./times.ts";

/** One reading of the file. */
export interface MeasurementRow {
  /** From 1, as editors count. */
  readonly line: number;
  /** Undefined if the file only numbers its samples. */
  readonly time: Date | undefined;
  /** Empty if the file names no station. */
  readonly station: string;
  /** Empty if the file names no characteristic. */
  readonly characteristic: string;
  /** The label in the column `sample` or `subgroup`. */
  readonly sample?: string | undefined;
  readonly value: number;
  /** Unit of the value; undefined if the file does not say it. */
  readonly unit?: string | undefined;
}

/** The contents of a file, with the rows that could not be read. */
export interface ReadMeasurements {
  readonly rows: readonly MeasurementRow[];
  /** Readings whose value is empty or unreadable, as NaN. They keep their position in a subgroup. */
  readonly missing: readonly MeasurementRow[];
  readonly bad: readonly BadRow[];
  /** Whether each line is a subgroup, with a column for each reading. */
  readonly isWide: boolean;
  /** The column that labels the samples, if there is one. */
  readonly label?: { readonly column: string; readonly kind: SampleKind } | undefined;
  /** The value of `--subgroup`. */
  readonly subgroup?: ColumnChoice["subgroup"];
  /** A sentence that says which columns were read. */
  readonly columns: string;
  /** What was assumed of the file and may be wrong. */
  readonly warnings: readonly string[];
}

/** How to read what a file leaves open. */
export interface FileFormat extends ColumnChoice {
  readonly decimal?: DecimalMark | undefined;
  readonly dates?: DateOrder | undefined;
}

/** A file of measurements. */
interface MeasurementsFile {
  readonly path: string;
  readonly format?: FileFormat;
}

/** Largest file, in bytes: about a million rows. */
const maxFileBytes = 50e6;

/** @throws UnusableFile if the file is missing, too large, empty or ambiguous, or has no measurement */
export function readMeasurements({ path, format }: MeasurementsFile): ReadMeasurements {
  const { text, encoding } = readTextFile(path, maxFileBytes);
  const read = parseMeasurements(text, path, format);
  if (encoding !== "Windows-1252") return read;
  const warning = `${path} is read as Windows-1252. If names look wrong, save it as "CSV UTF-8"`;
  return { ...read, warnings: [warning, ...read.warnings] };
}

/** @throws UnusableFile as {@link readMeasurements} */
export function parseMeasurements(text: string, path: string, format: FileFormat = {}): ReadMeasurements {
  if (text.trim() === "") {
    throw new UnusableFile(`${path} is empty: expected the header "${usualHeader}" and one measurement a line`);
  }
  let table = findTable(text, path, format, format.decimal);
  let { found, bad } = collectRows(text, table, path);
  const timeCells = table.header.cells.timestamp;
  const lacksDates = timeCells.length > 0 && !found.some(({ timestamp = "" }) => hasDate(timestamp));
  if (lacksDates) {
    table = withoutTimes(
      table,
      found.some(({ timestamp }) => timestamp !== ""),
    );
    ({ found, bad } = collectRows(text, table, path));
  }
  const { header } = table;
  const perRow = header.cells.value.length;

  // How dates and numbers are written shows only in all of them together.
  const describe = (column: "timestamp" | "value", index: number, what: string): string => {
    const row = found[column === "value" ? Math.floor(index / perRow) : index] as RawRow;
    const cell = column === "value" ? row.values[index % perRow] : row.timestamp;
    return `${path} line ${row.line}: ${column} ${quote(cell ?? "")} ${what}`;
  };
  const refuse =
    (column: "timestamp" | "value"): Refuse =>
    (index, why) => {
      throw new UnusableFile(describe(column, index, why));
    };
  const dates =
    format.dates ??
    dateOrderOf(
      found.map(({ timestamp }) => timestamp ?? ""),
      refuse("timestamp"),
    );
  const numbers: NumberFormat =
    format.decimal === undefined
      ? numberFormatOf(
          found.flatMap(({ values }) => values),
          table.separator,
          refuse("value"),
        )
      : { decimal: format.decimal, hasThousands: true };
  const { assumption } = numbers;
  const warnings = assumption === undefined ? [] : [describe("value", assumption.index, assumption.why)];
  if (lacksDates)
    warnings.push(`${path} has no complete dates in ${listColumns(header, timeCells)}, so rows are not sorted by time`);
  if (
    format.value === undefined &&
    header.characteristic === undefined &&
    header.cells.characteristic.length === 0 &&
    header.ignored.length > 0
  ) {
    const ignored = listColumns(header, header.ignored);
    warnings.push(
      `${path} has no column "characteristic", so all rows are charted together. Ignored columns: ${ignored}`,
    );
  }

  const [rows, missing]: [MeasurementRow[], MeasurementRow[]] = [[], []];
  for (const raw of found) {
    const { readings, problem } = readRow(raw, header, dates, numbers);
    if (problem !== undefined) bad.push({ line: raw.line, reason: problem });
    for (const reading of readings) (Number.isNaN(reading.value) ? missing : rows).push(reading);
  }
  bad.sort((a, b) => a.line - b.line);
  if (rows.length === 0) {
    const [first] = bad;
    throw new UnusableFile(
      `${path} has no measurement${first === undefined ? "" : `; line ${first.line}: ${first.reason}`}`,
    );
  }
  const { sample } = header.cells;
  const label = sample.length === 0 ? undefined : { column: listColumns(header, sample), kind: header.sampleKind };
  const columns = describeColumns(header, found[0]?.line);
  return { rows, missing, bad, isWide: perRow > 1, label, subgroup: format.subgroup, columns, warnings };
}

/** Times such as "06:15" or "Sep/28" cannot order the rows, but they label the samples if no other column does. */
function withoutTimes(table: Table, canLabel: boolean): Table {
  const { cells } = table.header;
  const sample = cells.sample.length === 0 && canLabel ? cells.timestamp : cells.sample;
  return { ...table, header: { ...table.header, cells: { ...cells, timestamp: [], sample } } };
}

function describeColumns(header: Header, firstLine = 1): string {
  const { value, sample, timestamp, station, characteristic } = header.cells;
  const used = new Set(Object.values(header.cells).flat());
  const ignored = [...header.names.keys()].filter((index) => !used.has(index));
  const roles = Object.entries({ readings: value, label: sample, time: timestamp, station, characteristic, ignored })
    .filter(([, cells]) => cells.length > 0)
    .map(([role, cells]) => `${listColumns(header, cells)} (${role})`);
  return `Columns, read from line ${firstLine}: ${roles.join("; ")}`;
}

/** The readings of a row, and its first problem. */
function readRow(
  raw: RawRow,
  { units }: Header,
  dates: DateOrder,
  numbers: NumberFormat,
): { readings: MeasurementRow[]; problem: string | undefined } {
  const { line, timestamp, station = "", characteristic = "", values } = raw;
  for (const name of [timestamp === undefined ? "sample" : "timestamp", "station", "characteristic"] as const) {
    if (raw[name] === "") return { readings: [], problem: `${name} is empty` };
  }
  const time = timestamp === undefined ? undefined : new Date(readTime(timestamp, dates));
  if (Number.isNaN(time?.getTime())) return { readings: [], problem: `timestamp ${quote(timestamp ?? "")} is no time` };
  const sample = raw.sample === "" ? undefined : raw.sample;
  // An empty cell among a subgroup's columns is reported later, as a short subgroup.
  let problem = values.every((text) => text === "") ? "value is empty" : undefined;
  const readings = values.map((text, index): MeasurementRow => {
    const number = readNumber(text, numbers);
    if ("reason" in number && text !== "") problem ??= `value ${quote(text)} ${number.reason}`;
    const { value, unit = units[index] } = "reason" in number ? { value: Number.NaN } : number;
    return { line, time, station, characteristic, sample, value, unit };
  });
  return { readings, problem };
}
