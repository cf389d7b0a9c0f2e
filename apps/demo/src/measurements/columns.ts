import { quote } from "../text-file.ts";

/** The header that messages suggest. */
export const usualHeader = "timestamp,station,characteristic,value";

/** What a column can contain. */
export type ColumnName = "timestamp" | "station" | "characteristic" | "sample" | "value";

/** A row, read as the header of a table. */
export interface Header {
  /** The indices of each column's cells. A timestamp may have two, for date and time. Several values are the readings of one subgroup. */
  readonly cells: Readonly<Record<ColumnName, readonly number[]>>;
  /** Number of cells, without empty ones at the end. */
  readonly width: number;
  /** The unit of each value column, if its heading has one: "value (mm)". */
  readonly units: readonly (string | undefined)[];
  /** The characteristic, if the value columns are named after it: "width", or "width 1" to "width 5". */
  readonly characteristic: string | undefined;
  /** The headings of the columns that are not read, other than remarks and the like. */
  readonly ignored: readonly string[];
  /** Why the row is not a header of measurements; undefined if it is one. */
  readonly problem: string | undefined;
}

/** A cell of the header, such as "Width 2 (mm)". */
interface Heading {
  readonly index: number;
  /** "Width 2" */
  readonly text: string;
  /** Only the letters, in lower case: "width". */
  readonly name: string;
  /** 2 */
  readonly number: number | undefined;
  readonly unit: string | undefined;
}

/** The longest heading. This bounds the time that the expressions below take. */
const maxNameLength = 60;

/** "Value (mm)", "value [mm]" and "value in mm". */
const withUnit = /^(.+?)\s*(?:\[(.*)\]|\((.*)\)|\sin\s+(\S+))$/;
const trailingNumber = /[\s#_.-]*(\d+)$/;

/** The names of each column, by preference: beside "value", a column "reading" counts the readings and is ignored. */
const names = {
  station: [/^station$/, /^machine$/],
  characteristic: [/^characteristic$/, /^(?:feature|parameter|dimension)$/],
  sample: [/^subgroup(?:no|nr|number|id)?$/, /^sample(?:no|nr|number|id)?$/],
  value: [/^value$/, /^(?:values|measuredvalue|measurement|reading|observation|x)$/],
} as const;
/** Further names of the column that labels the rows, if each row is a subgroup. */
const rowLabel = /^(?:no|nr|group|batch|lot|hour|day)(?:no|nr|number|id)?$/;
/** Names of columns that have neither values nor characteristics. */
const annotation = /^(?:remarks?|comments?|notes?|operator|inspector|shift)$/;
/** Names of numbered columns that do not say what was measured. */
const genericSeries = /^(?:.?|val(?:ue)?|meas(?:urement)?|reading|obs(?:ervation)?|sample|part|piece|result)$/;

/** Finds the columns by their names, in any order and letter case. */
export function readHeader(row: readonly string[]): Header {
  const headings = row.map(readHeading).filter(({ text }) => text !== "");
  const series = seriesOf(headings);
  const others = series.length === 0 ? headings : headings.filter(({ number }) => number === undefined);
  const named = (...patterns: readonly RegExp[]): Heading[] =>
    patterns.map((pattern) => others.filter(({ name }) => pattern.test(name))).find(({ length }) => length > 0) ?? [];

  const [timestamps, dates, times] = [named(/^(?:timestamp|datetime)$/), named(/^date$/), named(/^time$/)];
  const isSplit = timestamps.length === 0 && dates.length === 1 && times.length === 1;
  const isWide = series.length > 0 && named(names.value[0]).length === 0;
  const found: Record<ColumnName, Heading[]> = {
    timestamp: timestamps.length > 0 ? timestamps : [...dates, ...times],
    station: named(...names.station),
    characteristic: named(...names.characteristic),
    sample: named(...names.sample, ...(isWide ? [rowLabel] : [])).slice(0, 1),
    value: isWide ? series : named(...names.value),
  };
  const used = new Set(Object.values(found).flat());
  const ignored = headings.filter((heading) => !used.has(heading) && !annotation.test(heading.name));
  // In "date,width", the only remaining column must have the values.
  const isImplied =
    found.value.length === 0 && used.size > 0 && ignored.length === 1 && /^\D/.test(ignored[0]?.text ?? "");
  if (isImplied) found.value = ignored.splice(0);

  const indices = (name: ColumnName): number[] => found[name].map(({ index }) => index);
  return {
    cells: {
      timestamp: indices("timestamp"),
      station: indices("station"),
      characteristic: indices("characteristic"),
      sample: indices("sample"),
      value: indices("value"),
    },
    width: widthOf(row),
    units: found.value.map(({ unit }) => unit),
    characteristic: isWide ? characteristicOf(series) : isImplied ? found.value[0]?.text : undefined,
    ignored: ignored.map(({ text }) => text),
    problem: problemOf(found, { timestamp: isSplit, value: isWide }, ignored),
  };
}

/** The number of cells in a row, without empty ones at the end. */
export function widthOf(row: readonly string[]): number {
  return row.findLastIndex((cell) => cell.trim() !== "") + 1;
}

function readHeading(cell: string, index: number): Heading {
  const whole = cell.length > maxNameLength ? "…" : cell.trim().replace(/^=?"(.*)"$/s, "$1");
  const [, text = whole, ...units] = withUnit.exec(whole) ?? [];
  const [, digits] = /^\D*(\d+)$/.exec(text.normalize("NFKC")) ?? [];
  return {
    index,
    text,
    name: text.toLowerCase().replace(/[^\p{L}]/gu, ""),
    number: digits === undefined ? undefined : Number(digits),
    unit: units.find((unit) => unit !== undefined),
  };
}

/** The columns numbered from 1, such as "x1" to "x5", in that order. Empty unless the header has exactly one such series. */
function seriesOf(headings: readonly Heading[]): Heading[] {
  const numbered = headings.filter(({ number }) => number !== undefined);
  if (headings.every(({ name }) => name === "")) return [];
  const [second, ...more] = numbered.filter(({ number }) => number === 2);
  if (second === undefined || more.length > 0) return [];
  const series = numbered.filter(({ name }) => name === second.name).sort((a, b) => (a.number ?? 0) - (b.number ?? 0));
  return series.every(({ number }, index) => number === index + 1) ? series : [];
}

function characteristicOf([first]: readonly Heading[]): string | undefined {
  return first === undefined || genericSeries.test(first.name) ? undefined : first.text.replace(trailingNumber, "");
}

function problemOf(
  found: Readonly<Record<ColumnName, readonly Heading[]>>,
  mayRepeat: Readonly<Record<string, boolean>>,
  ignored: readonly Heading[],
): string | undefined {
  for (const [name, { length }] of Object.entries(found)) {
    if (length > 1 && mayRepeat[name] !== true) return `${length} columns are named "${name}"`;
  }
  if (found.value.length === 0) {
    const candidates = ignored.slice(0, 5).map(({ text }) => quote(text));
    return `${ignored.length > 1 ? `the values may be in ${candidates.join(" or ")}, since ` : ""}no column is named "value"`;
  }
  // Rows that are subgroups need no label. An unknown first column may be one, and mark summary rows or another order.
  const isBareTable = found.value.length > 1 && found.value[0]?.index === 0;
  return found.timestamp.length + found.sample.length === 0 && !isBareTable
    ? 'no column is named "timestamp", "date" or "sample"'
    : undefined;
}
