import Papa from "papaparse";
import { cleanCell, widthOf } from "./cells.ts";
import { type DecimalMark, isNumber } from "./numbers.ts";

/** Where a file has its numbers, whatever its columns are called. */
export interface Shape {
  readonly separator: string;
  /** The row of text above the numbers; undefined if the file has no header. */
  readonly header: readonly string[] | undefined;
  /** Number of rows up to the header, with it; without a header, up to the numbers. */
  readonly rowsAbove: number;
  /** The number of cells in the widest row with numbers. */
  readonly width: number;
  /** The indices of the columns that mostly have numbers. */
  readonly numeric: readonly number[];
  /** The numeric columns that count from 1, perhaps repeatedly. */
  readonly counters: readonly number[];
  /** The numeric columns that cannot be piece numbers or serial numbers. */
  readonly measured: readonly number[];
  /** The numeric columns that have the same number in every row. */
  readonly constant: readonly number[];
  /** Whether the two columns may be one column with decimal commas. */
  readonly mayBeOneColumn: boolean;
}

export function parseRows(text: string, separator: string): string[][] {
  return Papa.parse<string[]>(text, { delimiter: separator, newline: "\n" }).data;
}

/** @param lines the first lines of a file */
export function shapeOf(lines: readonly string[], decimal: DecimalMark | undefined): Shape {
  const withDigits = lines.filter((line) => /\d/.test(line));
  // Commas come last, because numbers may contain them.
  const separator = ["\t", ";", "|"].find((each) => most(withDigits, (line) => line.includes(each))) ?? ",";
  const shape = shapeWith(lines, separator);
  if (decimal === "." || shape.width > 2 || !most(withDigits, (line) => /^\s*[+−-]?\d+(,\d+)?\s*$/.test(line)))
    return shape;
  if (shape.width === 1 || (shape.header?.length ?? 0) > 1) return shape;
  // A spreadsheet saves a single column without separators, so "10,5" below a single heading is one number.
  const single = shapeWith(lines, ";");
  return single.header !== undefined || decimal === "," ? single : { ...shape, mayBeOneColumn: true };
}

function shapeWith(lines: readonly string[], separator: string): Shape {
  const rows = parseRows(lines.join("\n"), separator)
    .map((cells, index) => ({ index, cells: cells.map(cleanCell) }))
    .filter(({ cells }) => widthOf(cells) > 0 && !cells[0]?.startsWith("sep="));
  const withNumbers = rows.map(({ cells }) => cells).filter((cells) => cells.some(isNumber));
  const width = Math.max(0, ...withNumbers.map(widthOf));
  const numeric = Array.from({ length: width }, (_, column) => column).filter((column) =>
    most(withNumbers, (cells) => isNumber(cells[column] ?? "")),
  );
  const isData = rows.map(({ cells }) => numeric.some((column) => isNumber(cells[column] ?? "")));
  const spansTable = (cells: readonly string[] = []): boolean => widthOf(cells) > (numeric.at(-1) ?? 0);
  // A title such as "Part,4711" also has a number, but the header follows it.
  const first = isData.findIndex(
    (is, at) => is && (width === 1 || isData[at + 1] === true || !spansTable(rows[at + 1]?.cells)),
  );
  const above = first === -1 ? rows[0] : rows[first - 1];
  const header = spansTable(above?.cells) ? above : undefined;
  const data = rows.filter((_, at) => at >= first && isData[at] === true);
  return {
    separator,
    header: header?.cells,
    rowsAbove: header === undefined ? (rows[first]?.index ?? 0) : header.index + 1,
    width,
    numeric,
    counters: numeric.filter((column) => isCounter(data.map(({ cells }) => Number(cells[column])))),
    measured: numeric.filter((column) => !mayNumberPieces(data.map(({ cells }) => cells[column] ?? ""))),
    constant: numeric.filter((column) => data.every(({ cells }) => cells[column] === data[0]?.cells[column])),
    mayBeOneColumn: false,
  };
}

function isCounter(numbers: readonly number[]): boolean {
  return (
    numbers.includes(2) &&
    numbers.every((number, at) => number === 1 || [0, 1].includes(number - (numbers[at - 1] ?? -1)))
  );
}

/** Whether the cells are whole numbers that are unique, mostly count up, or cover a range from 0 or 1 in any order. */
function mayNumberPieces(cells: readonly string[]): boolean {
  if (cells.some((cell) => /[.,]0*[1-9]/.test(cell))) return false;
  const numbers = cells.map((cell) => Number.parseInt(cell, 10)).filter(Number.isFinite);
  const { size } = new Set(numbers);
  return (
    size === numbers.length ||
    most(numbers, (number, at) => numbers[at - 1] === number - 1) ||
    numbers.every((number) => number >= 0 && number <= size)
  );
}

function most<T>(items: readonly T[], holds: (item: T, index: number) => boolean): boolean {
  return items.filter(holds).length > items.length / 2;
}
