import { cleanCell, widthOf, withoutDigits } from "./cells.ts";
import type { Header } from "./columns.ts";
import { isNumber } from "./numbers.ts";
import { hasFraction, most } from "./shape.ts";

type Row = readonly string[];

/** An `ambiguous` row is read as the header, with a warning: `Part,1,2` and `Ann,1,2` differ only in meaning. */
export type RowKind = "header" | "data" | "ambiguous";

const limitName = /^(?:[ul]sl|nominal|target|(?:upper|lower) (?:spec\w* )?limit)\b/i;

/**
 * Whether a row that reads as a header is a row of data. Labels and counters can look like headings, as in
 * `Machine 1,X,10.007` or `1,2,10.007,Ann`.
 *
 * @param rows the first rows of the file
 * @param index the position of the row that `header` was read from
 * @param isChosen whether `--value` names the columns with the readings
 */
export function kindOfRow({ cells }: Header, rows: readonly Row[], index: number, isChosen: boolean): RowKind {
  const row = rows[index] ?? [];
  // An export may repeat its header on each page.
  const below = rows.slice(index + 1).filter((other) => other.join() !== row.join() && other.some(hasNumber));
  const isWord = (column: number): boolean => /\p{L}/u.test(row[column] ?? "") && !hasNumber(row[column]);
  const recurs = (column: number): boolean =>
    isWord(column) && below.some((other) => withoutDigits(other[column]) === withoutDigits(row[column]));
  const isNumeric = (column: number): boolean => most(below, (other) => hasNumber(other[column]));

  const { value, ...labels } = cells;
  const labelColumns = Object.values(labels).flat();
  if (below.length === 0 || [...labelColumns, ...value].some(recurs)) return "data";
  if (value.length === 0) return "header";
  if (!below.some((other) => value.some((column) => hasNumber(other[column])))) return "data";
  if (labelColumns.length > 0 || value.some(isWord)) return "header";

  // Only the numbers 1, 2 and so on make this row a header.
  const others = [...row.keys()].filter((column) => !value.includes(column));
  if (others.some((column) => hasNumber(row[column]) && isNumeric(column))) return "data";
  if (isChosen) return "header";
  if (others.some(recurs)) return "data";
  // Specification limits are not readings. They are named to their left, or above.
  const hasLimits = (at: number): boolean =>
    isLimitName(rows[at]?.[0]) || value.every((column) => isLimitName(rows[at - 1]?.[column]));
  const numbersAbove = rows
    .slice(0, index)
    .filter((above, at) => value.every((column) => hasNumber(above[column])) && !hasLimits(at));
  // "Part" is the heading of "P1" and "P2", also below a row of other numbers.
  const isNumbered = ([first = ""]: Row): boolean => /\d/.test(first);
  if (isWord(0) && !isNumbered(row) && most(below, isNumbered) && !numbersAbove.some(isNumbered)) return "header";
  // Among whole numbers, "Ann,1,2" may be the first row below "Name,Piece,Defects".
  const above = rows[index - 1] ?? [];
  const mayFollowHeader =
    !hasLimits(index - 1) &&
    widthOf(above) === widthOf(row) &&
    value.every((column) => cleanCell(above[column] ?? "") !== "") &&
    !below.some((other) => value.every((column) => hasFraction(other[column] ?? "")));
  if (numbersAbove.length === 0 && !mayFollowHeader) return "header";
  return isNumbered(row) && !isWord(0) ? "data" : "ambiguous";
}

function isLimitName(cell = ""): boolean {
  return limitName.test(cleanCell(cell));
}

function hasNumber(cell = ""): boolean {
  return isNumber(cleanCell(cell));
}
