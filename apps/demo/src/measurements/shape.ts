import { cleanCell, widthOf } from "./cells.ts";
import { isNumber, isUnit } from "./numbers.ts";
import { eachRow, type Separator } from "./split-rows.ts";
import { hasDate } from "./times.ts";

/** One of the first rows of a file. */
export interface TopRow {
  readonly line: number;
  readonly cells: readonly string[];
  /** The indices of the cells that are numbers. */
  readonly numbers: readonly number[];
}

/** Where a table has its numbers, whatever its columns are called. */
export interface Shape {
  /** The number of cells in the widest row with numbers. */
  readonly width: number;
  /** The indices of the columns that have a number. */
  readonly numeric: readonly number[];
  /** The numeric columns that count from 1, perhaps repeatedly. */
  readonly counters: readonly number[];
  /** The numeric columns that have a number with decimals other than zeros. */
  readonly fractional: readonly number[];
}

/** What programs write for a missing reading. Below the heading of a single column, it must not become the heading. */
const noReading = /^(?:n\/a|NA|NaN|nan|N\/A|-?[Ii]nf(?:inity)?|null|#[#A-Z].*|-+)$/;

/** Splits the first lines of a file, and omits the rows that are empty or have only units, missing readings or a date. */
export function topRows(top: string, separator: Separator): TopRow[] {
  const rows: TopRow[] = [];
  eachRow(top, separator, (row, line) => {
    const cells = row.map(cleanCell);
    if (cells.every((cell) => cell === "" || (rows.length > 0 && (isUnit(cell) || noReading.test(cell))))) return;
    if (widthOf(cells) === 1 && hasDate(cells[0] as string) && !isNumber(cells[0] as string)) return;
    rows.push({ line, cells, numbers: [...cells.keys()].filter((index) => isNumber(cells[index] as string)) });
  });
  return rows;
}

/** @param rows the first rows below the header */
export function shapeOf(rows: readonly TopRow[]): Shape {
  const data = rows.filter(({ numbers }) => numbers.length > 0);
  const numeric = [...new Set(data.flatMap(({ numbers }) => numbers))].sort((a, b) => a - b);
  const numbersIn = (column: number): string[] => data.map(({ cells }) => cells[column] ?? "").filter(isNumber);
  return {
    width: Math.max(0, ...data.map(({ cells }) => widthOf(cells))),
    numeric,
    counters: numeric.filter((column) => isCounter(numbersIn(column).map(Number))),
    fractional: numeric.filter((column) => numbersIn(column).some((cell) => /[.,]0*[1-9]/.test(cell))),
  };
}

/** Whether the numbers are all whole numbers from 1 to some n, in any order. */
function isCounter(numbers: readonly number[]): boolean {
  const { size } = new Set(numbers);
  return size > 1 && numbers.every((number) => Number.isInteger(number) && number >= 1 && number <= size);
}
