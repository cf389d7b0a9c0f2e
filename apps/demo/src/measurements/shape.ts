import Papa from "papaparse";
import { cleanCell, widthOf, withoutDigits } from "./cells.ts";
import { type DecimalMark, isNumber, readNumber } from "./numbers.ts";

/** Where a file has its numbers, whatever its columns are called. */
export interface Shape {
  readonly separator: string;
  /** The row of text above the numbers; undefined if the file has no header. */
  readonly header: readonly string[] | undefined;
  /** Number of rows up to the header, with it; without a header, up to the numbers. */
  readonly rowsAbove: number;
  /** The number of rows with numbers. */
  readonly height: number;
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
  /** The numeric columns that have numbers with decimals. */
  readonly fractional: readonly number[];
  /** The numeric columns that never decrease, as lot numbers and elapsed times do. */
  readonly ascending: readonly number[];
  /** Whether the two columns may be one column with decimal commas. */
  readonly mayBeOneColumn: boolean;
  /** Whether the decimal commas may be separators, because they would give the table a header. */
  readonly mayBeCommaSeparated: boolean;
}

/** A field in quotes, whatever the separator is. An inch mark, as in `1.5";2.5"`, begins none. */
const quotedField = /(?<=(?:^|[\t;|,]) ?=?)"[^"]*(?:""[^"]*)*"(?= ?(?:[\t;|,]|$))/gm;

export function parseRows(text: string, separator: string): string[][] {
  return Papa.parse<string[]>(text, { delimiter: separator, newline: "\n" }).data;
}

/** @param lines the first lines of a file */
export function shapeOf(lines: readonly string[], decimal: DecimalMark | undefined): Shape {
  const withDigits = lines.filter((line) => /\d/.test(line));
  const shape = separatedShape(lines, decimal);
  if (decimal === "." || shape.width > 2 || !most(withDigits, (line) => /^\s*[+−-]?\d+(,\d+)?\s*$/.test(line)))
    return shape;
  if (shape.width === 1 || (shape.header?.length ?? 0) > 1) return shape;
  // A spreadsheet saves a single column without separators, so "10,5" below a single heading is one number.
  const single = shapeWith(lines, ";");
  return single.header !== undefined || decimal === "," ? single : { ...shape, mayBeOneColumn: true };
}

/** Chooses the separator. Labels may contain the others, so it must be outside quotes, and yield numbers in most rows. */
function separatedShape(lines: readonly string[], decimal: DecimalMark | undefined): Shape {
  const withDigits = lines
    .join("\n")
    .replace(quotedField, (field) => field.replace(/[\t;|\n]/g, " "))
    .split("\n")
    .filter((line) => /\d/.test(line));
  // Commas come last, because numbers may contain them.
  const shapes = [...["\t", ";", "|"].filter((each) => most(withDigits, (line) => line.includes(each))), ","].map(
    (separator) => shapeWith(lines, separator),
  );
  const maxHeight = Math.min(withDigits.length, Math.max(...shapes.map(({ height }) => height)));
  const withNumbers = shapes.filter(({ height }) => height > maxHeight / 2);
  const first = (withNumbers[0] ?? shapes[0]) as Shape;
  // In "10.02,3;7;12" both marks yield numbers, but only the separator also divides the header.
  const withHeader = withNumbers.find(({ header }) => widthOf(header ?? []) > 1) ?? first;
  if (withHeader === first || withHeader.separator !== ",") return withHeader;
  const isCommaNumber = (cell: string): boolean =>
    cell.includes(",") &&
    (decimal === undefined ? isNumber(cell) : "value" in readNumber(cell, { decimal, hasThousands: true }));
  const hasCommaNumbers = most(
    withDigits.filter((line) => line.includes(",")),
    (line) => line.split(first.separator).map(cleanCell).some(isCommaNumber),
  );
  return hasCommaNumbers ? { ...first, mayBeCommaSeparated: decimal === undefined } : withHeader;
}

function shapeWith(lines: readonly string[], separator: string): Shape {
  const rows = parseRows(lines.join("\n"), separator)
    .map((cells, index) => ({ index, cells: cells.map(cleanCell) }))
    .filter(({ cells }) => widthOf(cells) > 0 && !cells[0]?.startsWith("sep="));
  const withNumbers = rows.map(({ cells }) => cells).filter((cells) => cells.some(isNumber));
  const width = Math.max(0, ...withNumbers.map(widthOf));
  const columns = Array.from({ length: width }, (_, column) => column);
  const numeric = columns.filter((column) => most(withNumbers, (cells) => isNumber(cells[column] ?? "")));
  const isData = rows.map(({ cells }) => numeric.some((column) => isNumber(cells[column] ?? "")));
  const spansTable = (cells: readonly string[] = []): boolean => widthOf(cells) > (numeric.at(-1) ?? 0);
  const isOneColumn = (at: number): boolean =>
    width === 1 || rows.slice(at, at + 2).every(({ cells }) => widthOf(cells) === 1);
  const hasLabelOfData = (at: number): boolean =>
    (rows[at]?.cells ?? []).some(
      (cell, column) =>
        cell !== "" &&
        !numeric.includes(column) &&
        rows.some(
          ({ cells }, other) => other > at && isData[other] && withoutDigits(cells[column]) === withoutDigits(cell),
        ),
    );
  // A title such as "Part,4711" also has a number, but the header follows it. "Sample 2,broken" is no header.
  const first = isData.findIndex(
    (is, at) =>
      is && (isOneColumn(at) || isData[at + 1] === true || !spansTable(rows[at + 1]?.cells) || hasLabelOfData(at + 1)),
  );
  const above = first === -1 ? rows[0] : rows[first - 1];
  const header = spansTable(above?.cells) ? above : undefined;
  const data = rows.filter((_, at) => at >= first && isData[at] === true);
  const cellsOf = (column: number): string[] => data.map(({ cells }) => cells[column] ?? "");
  return {
    separator,
    header: header?.cells,
    rowsAbove: header === undefined ? (rows[first]?.index ?? 0) : header.index + 1,
    height: data.length,
    width,
    numeric,
    counters: numeric.filter((column) => isCounter(data.map(({ cells }) => Number(cells[column])))),
    measured: numeric.filter((column) => !mayNumberPieces(cellsOf(column))),
    constant: numeric.filter((column) => data.every(({ cells }) => cells[column] === data[0]?.cells[column])),
    fractional: numeric.filter((column) => cellsOf(column).some(hasFraction)),
    ascending: numeric.filter((column) => isAscending(cellsOf(column))),
    mayBeOneColumn: false,
    mayBeCommaSeparated: false,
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
  if (cells.some(hasFraction)) return false;
  const numbers = cells.map((cell) => Number.parseInt(cell, 10)).filter(Number.isFinite);
  const { size } = new Set(numbers);
  return (
    size === numbers.length ||
    most(numbers, (number, at) => numbers[at - 1] === number - 1) ||
    numbers.every((number) => number >= 0 && number <= size)
  );
}

/** Whether a number has decimals other than zeros. */
export function hasFraction(cell: string): boolean {
  return /[.,]0*[1-9]/.test(cell);
}

function isAscending(cells: readonly string[]): boolean {
  const numbers = cells.map((cell) => Number.parseFloat(cell.replace(",", "."))).filter(Number.isFinite);
  return numbers.every((number, at) => number >= (numbers[at - 1] ?? number));
}

/** Whether more than half of the items meet the condition. */
export function most<T>(items: readonly T[], holds: (item: T, index: number) => boolean): boolean {
  return items.filter(holds).length > items.length / 2;
}
