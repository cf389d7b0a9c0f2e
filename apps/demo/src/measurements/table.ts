import Papa from "papaparse";
import { quote, UnusableFile } from "../text-file.ts";
import { letterOf } from "./cells.ts";
import { type ColumnChoice, type Header, listColumns, readHeader, usualHeader } from "./columns.ts";
import type { DecimalMark } from "./numbers.ts";
import { AmbiguousColumns } from "./refuse.ts";
import { parseRows, type Shape, shapeOf } from "./shape.ts";

/** Separators in the order in which they are tried. */
const separators = [",", ";", "\t", "|"] as const;

/** The header is looked for in so many lines. Above it may be a title, and Excel's line `sep=;`. */
const maxLinesAbove = 50;

/** Where a table begins in a text file, and how it is read. */
export interface Table {
  readonly separator: string;
  readonly header: Header;
  /** Number of rows up to the header, with it. */
  readonly rowsAbove: number;
}

/**
 * Finds the row with the most known column names, and with it the separator. Without such a row, the table begins where its numbers do.
 *
 * @throws UnusableFile if there is no table; AmbiguousColumns if the user must name a column
 */
export function findTable(text: string, path: string, choice: ColumnChoice, decimal?: DecimalMark): Table {
  const lines = text.split("\n", 4 * maxLinesAbove);
  const shape = shapeOf(lines, decimal);
  if (shape.mayBeOneColumn) {
    throw new UnusableFile(
      `${path} may have one column with decimal commas, or two columns: say which with --decimal comma or --decimal point`,
    );
  }
  const top = lines.slice(0, maxLinesAbove).join("\n");
  const [best] = separators
    .flatMap((separator) =>
      parseRows(top, separator).map((row, index) => {
        const table = { separator, header: readHeader(row, choice, shape), rowsAbove: index + 1 };
        return { table, row, score: scoreOf(table, shape) };
      }),
    )
    .filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score);
  if (best !== undefined && best.table.header.problem === undefined) return best.table;

  const { separator, rowsAbove } = best?.table ?? shape;
  const header = readHeader(best?.row ?? shape.header ?? [], choice, shape, true);
  if (header.problem === undefined) return { separator, header, rowsAbove };
  if (best === undefined && shape.numeric.length === 0) {
    const first = lines.find((line) => line.trim() !== "") ?? "";
    throw new UnusableFile(`${path}: expected columns of numbers, or the header "${usualHeader}", got ${quote(first)}`);
  }
  const { why, option } = header.problem;
  const hasHeader = header.names.some((name) => name !== "");
  const columns = listColumns(header, [...header.names.keys()]);
  throw new AmbiguousColumns(
    `${path}: ${why}. ${hasHeader ? `The columns in line ${rowsAbove}` : "Without a header, the columns"} are ${columns}.\n` +
      "Name the column or columns with the readings by --value, and the column that groups them, or their number, by --subgroup",
    option,
    exampleColumn(header, shape, option),
  );
}

/** How well a row serves as the header; 0 if it does not. */
function scoreOf({ separator, header, rowsAbove }: Table, shape: Shape): number {
  const { cells, names, width, characteristic } = header;
  const known = Object.values(cells).filter(({ length }) => length > 0).length;
  const isAboveNumbers = separator === shape.separator && rowsAbove === shape.rowsAbove;
  const spansNumbers =
    separator === shape.separator &&
    width > (shape.numeric.at(-1) ?? 0) &&
    cells.value.some((cell) => shape.numeric.includes(cell));
  if (known < 2 && cells.value.length < 2 && !spansNumbers) return 0;
  // An "x" among the numbers marks a missing reading.
  if (known < 2 && rowsAbove > shape.rowsAbove + 1 && cells.value.every((cell) => /^x$/i.test(names[cell] ?? "")))
    return 0;
  // A title such as "Date:,March 2" resembles a header, but its value column has no known name.
  if (!isAboveNumbers && width === 2 && names[0]?.endsWith(":")) return 0;
  return known - (characteristic === undefined ? 0 : 0.5) + (isAboveNumbers ? 0.25 : 0);
}

/** A column that `option` could name: by its heading if that is plain and unique, or else by its letter. */
function exampleColumn({ names, cells }: Header, { numeric, counters }: Shape, option: string): string {
  const labels = [...cells.timestamp, ...cells.sample, ...cells.station, ...counters];
  const index =
    option === "--value"
      ? (numeric.findLast((column) => !labels.includes(column)) ?? names.length - 1)
      : names.findIndex((_, column) => !cells.value.includes(column));
  const name = names[index];
  if (name === undefined) return "1";
  const isUnique = names.filter((each) => each.toLowerCase() === name.toLowerCase()).length === 1;
  return isUnique && /^\p{L}[\p{L}\d _.-]*$/u.test(name) ? name : letterOf(index);
}

/**
 * Calls `visit` with the cells of each row below the header, and its line, from 1. `isBroken` means that a quote is misplaced, so
 * that the cells may be wrong.
 *
 * @throws UnusableFile for a quoted field that never ends
 */
export function eachRow(
  text: string,
  { separator, rowsAbove }: Table,
  path: string,
  visit: (cells: readonly string[], line: number, isBroken: boolean) => void,
): void {
  const mayHaveBreaks = text.includes('"');
  let [row, line] = [0, 1];
  Papa.parse<string[]>(text, {
    delimiter: separator,
    newline: "\n",
    // The fast mode splits the whole text into lines first.
    fastMode: false,
    step({ data, errors }) {
      if (errors.some(({ code }) => code === "MissingQuotes")) {
        throw new UnusableFile(`${path} line ${line}: a field begins with a quote ("), and nothing ends it`);
      }
      if (row >= rowsAbove) visit(data, line, errors.length > 0);
      row += 1;
      line += 1;
      // A quoted field may go over several lines.
      if (mayHaveBreaks) for (const cell of data) line += cell.split("\n").length - 1;
    },
  });
}
