import { cleanCell, withoutDigits } from "./cells.ts";
import type { Header } from "./columns.ts";
import { isNumber } from "./numbers.ts";
import { hasFraction, most } from "./shape.ts";

type Row = readonly string[];

/** An `ambiguous` row is read as the header, with a warning: `Part,1,2` and `Ann,1,2` differ only in meaning. */
export type RowKind = "header" | "data" | "ambiguous";

/**
 * Classifies a row that reads as a header: it is the `header`, a row of `data`, or `ambiguous`. Labels and counters can look like
 * headings, as in `Machine 1,X,10.007` or `1,2,10.007,Ann`.
 *
 * @param rows the first rows of the file
 * @param index the position of the row that `header` was read from
 * @param isChosen whether `--value` names the columns with the readings
 */
export function kindOfRow({ cells }: Header, rows: readonly Row[], index: number, isChosen: boolean): RowKind {
  const row = rows[index] ?? [];
  const { value, ...labels } = cells;
  const labelColumns = Object.values(labels).flat();
  const columns = [...labelColumns, ...value];
  // An export may repeat its header on each page, with a page number or with fewer columns.
  const isRepetition = (other: Row): boolean =>
    columns.every((column) => ["", row[column]].includes(other[column] ?? ""));
  const below = rows.slice(index + 1).filter((other) => !isRepetition(other) && other.some(hasNumber));
  const isWord = (column: number): boolean => /\p{L}/u.test(row[column] ?? "") && !hasNumber(row[column]);
  const recurs = (column: number): boolean =>
    isWord(column) && below.some((other) => withoutDigits(other[column]) === withoutDigits(row[column]));
  const isNumeric = (column: number): boolean => most(below, (other) => hasNumber(other[column]));

  if (below.length === 0 || columns.some(recurs)) return "data";
  if (value.length === 0) return "header";
  if (!below.some((other) => value.some((column) => hasNumber(other[column])))) return "data";
  if (labelColumns.length > 0 || value.some(isWord)) return "header";

  // Only the numbers 1, 2 and so on make this row a header.
  const others = [...row.keys()].filter((column) => !value.includes(column));
  if (others.some((column) => hasNumber(row[column]) && isNumeric(column))) return "data";
  if (isChosen) return "header";
  // A title looks like the real header of "Ann,1,2", and specification limits look like earlier readings.
  const mayContinueTable = rows
    .slice(0, index)
    .some((above) => value.every((column) => cleanCell(above[column] ?? "") !== ""));
  if (!mayContinueTable) return others.some(recurs) ? "ambiguous" : "header";
  const hasDecimals = below.some((other) => value.every((column) => hasFraction(other[column] ?? "")));
  const startsWithNumber = /\d/.test(row[0] ?? "") && !isWord(0);
  return !hasDecimals && (others.some(recurs) || startsWithNumber) ? "data" : "ambiguous";
}

function hasNumber(cell = ""): boolean {
  return isNumber(cleanCell(cell));
}
