import Papa from "papaparse";
import { quote, UnusableFile } from "../text-file.ts";
import { type Header, readHeader, usualHeader } from "./columns.ts";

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
 * Finds the row with the names of the columns, and with it the separator: only with the right one it has them all.
 *
 * @throws UnusableFile that names the missing columns
 */
export function findTable(text: string, path: string): Table {
  const top = text.split("\n", maxLinesAbove).join("\n");
  const tables = separators.flatMap((separator) =>
    Papa.parse<string[]>(top, { delimiter: separator, newline: "\n" }).data.map((row, index) => ({
      separator,
      header: readHeader(row),
      rowsAbove: index + 1,
    })),
  );
  const columnsOf = ({ header }: Table): number =>
    Object.values(header.cells).filter(({ length }) => length > 0).length;
  // A title such as "Date:,2 March" resembles a header, but its value column has no known name.
  const scoreOf = (table: Table): number => columnsOf(table) - (table.header.characteristic === undefined ? 0 : 0.5);
  const best = tables.reduce((a, b) => (scoreOf(b) > scoreOf(a) ? b : a));
  if (best.header.problem === undefined) return best;
  const wanted = `expected the header "${usualHeader}"`;
  if (columnsOf(best) === 0) {
    const first = text.split("\n").find((line) => line.trim() !== "") ?? "";
    throw new UnusableFile(`${path}: ${wanted} above the measurements, got ${quote(first)}`);
  }
  throw new UnusableFile(`${path}: ${best.header.problem} in line ${best.rowsAbove}; ${wanted}`);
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
