import { stripVTControlCharacters } from "node:util";
import { quote, UnusableFile } from "../unusable-file.ts";
import { type ColumnChoice, readHeader } from "./columns.ts";
import { isNumber } from "./numbers.ts";
import { most, shapeOf } from "./shape.ts";
import { hasNumber, isBlank, SpaceLayout, wordsOf } from "./space-layout.ts";
import { firstLines, shortHeader } from "./table.ts";

type Warn = (warning: string) => void;

/**
 * Puts tabs between the columns of a table that is separated by spaces, line for line. Returns any other text unchanged.
 *
 * @throws UnusableFile if the spaces do not show which column a number is in
 */
export function spacesToTabs(text: string, path: string, choice: ColumnChoice, warn: Warn): string {
  const lines = firstLines(text).map(plainLine);
  const withDigits = lines.map((line) => line.trim()).filter((line) => /\d/.test(line));
  if (!most(withDigits, isSpacedRow)) return text;
  // Titles such as "Order 17" may outnumber the rows of a short table.
  if (withDigits.slice(-3).every(isRowOfOtherTable)) return text;
  const layout = SpaceLayout.of(lines);
  const header = lines[layout.headerIndex];
  if (wordsOf(header ?? "").some(hasSeparator) && most(withDigits, (line) => line.includes(","))) return text;
  // A sentence with a number is no table.
  if (layout.fittingRows === 0 && withDigits.length === 1) return text;
  // Unless a header shows otherwise, the comma in "Sample 1,5" is the separator. In "1 10,5" it is a decimal comma.
  const hasCommas = most(withDigits, (line) => line.includes(",") && !wordsOf(line).every(isNumber));
  if (hasCommas && (header === undefined || layout.fittingRows === 0)) return text;
  if (most(withDigits, isNumber) && isOneColumn(lines, layout, path, choice, warn)) return text;

  return text
    .split("\n")
    .map(plainLine)
    .map((line, index, allLines) => {
      if (isBlank(line)) return "";
      const cells = layout.cellsOf(line, index);
      if (cells !== undefined) return cells.map(withDoubledQuotes).join("\t");
      if (index < layout.headerIndex || !hasNumber(line)) return withDoubledQuotes(JSON.stringify(line));
      if (layout.lacksHeading(allLines)) throw shortHeader(path, layout.width, layout.width + 1, " ");
      const model = header === undefined ? "the first row" : `the header in line ${layout.headerIndex + 1}`;
      throw new UnusableFile(
        `${path} line ${index + 1}: the columns seem to be separated by spaces, but ${quote(line.trim())} does not match ` +
          `${model}. Put labels and headings with spaces in quotes, give each column a heading, and write NA in empty cells; ` +
          "or save the file with commas, semicolons or tabs",
      );
    })
    .join("\n");
}

/**
 * Whether the spaces of a text separate columns, even if some lines are also one number with thousands, as "3 100.2" is.
 * Either the headings are in quotes, as R writes them, or the rows are numbered, or several rows cannot be one number.
 */
export function showsColumns(text: string): boolean {
  const lines = firstLines(text).map(plainLine);
  const rows = lines.filter((line) => isSpacedRow(line) && wordsOf(line).every(isNumber));
  const hasQuotedHeadings = rows.length > 0 && lines.some((line) => /^\s*"[^"]*" +"/.test(line));
  return hasQuotedHeadings || countsFromOne(rows) || rows.filter((line) => !isNumber(line.trim())).length > 1;
}

function countsFromOne(rows: readonly string[]): boolean {
  return ["1", "2", "3"].every((number, at) => wordsOf(rows[at] ?? "")[0] === number);
}

/** Without the colors of a terminal, and the no-break spaces that align a table in an email. Those between thousands stay. */
function plainLine(line: string): string {
  return stripVTControlCharacters(line).replace(/(?<!\d)\u00a0|\u00a0(?!\d{3})/g, " ");
}

function isSpacedRow(line: string): boolean {
  // The sign in "- 0.1" is no column.
  const words = wordsOf(line.replace(/^[-+−<>] /, ""));
  return words.length > 1 && !words.some(hasSeparator) && hasNumber(line);
}

/** Whether a line has another separator, or is a single reading such as "10.5 mm". */
function isRowOfOtherTable(line: string): boolean {
  const words = wordsOf(line);
  return words.some(hasSeparator) || (isNumber(line) && words.filter(isNumber).length === 1);
}

/** Whether a word has another separator, outside quotes and not as a decimal comma. */
function hasSeparator(word: string): boolean {
  const unquoted = word.replace(/"(?:\\.|[^"\\])*"/g, "");
  return /[\t;|]|^,|,$/.test(unquoted) || (unquoted.includes(",") && !isNumber(unquoted));
}

function withDoubledQuotes(cell: string): string {
  return cell.startsWith('"')
    ? cell.replace(/\\(["\\])(?!$)/g, (_, mark: string) => (mark === '"' ? '""' : mark))
    : cell;
}

/**
 * Whether lines such as "10.5 mm" or "1 074" are one number each. They are, unless the divided header names a column of readings.
 * If both interpretations are plausible, they are one number, with a warning.
 */
function isOneColumn(
  lines: readonly string[],
  layout: SpaceLayout,
  path: string,
  choice: ColumnChoice,
  warn: Warn,
): boolean {
  const rows = lines.map((line, index) => layout.cellsOf(line, index) ?? []);
  const headings = rows[layout.headerIndex];
  const shape = shapeOf(
    rows.map((cells) => cells.join("\t")),
    undefined,
  );
  if (headings === undefined || shape.numeric.length < layout.width) return true;
  const header = (lines[layout.headerIndex] as string).trim();
  const countsRows = countsFromOne(lines.slice(layout.headerIndex + 1).filter(hasNumber));
  if (layout.width === 1) return !countsRows || layout.fittingRows === 0;
  if (header.includes('"') || (countsRows && shape.counters.includes(0))) return false;
  const divided = readHeader(headings, choice, shape);
  if (divided.problem !== undefined) return true;
  if (choice.value !== undefined) return false;
  const valueColumns = divided.cells.value.map((index) => headings[index]).join(",");
  warn(
    `${path} is read as one column with spaces between thousands, but the spaces may separate columns: ` +
      `say which with --value ${quote(valueColumns)} or --value ${quote(header)}`,
  );
  return true;
}
