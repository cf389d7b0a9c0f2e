import { stripVTControlCharacters } from "node:util";
import Papa from "papaparse";
import { isUnit } from "./numbers.ts";

/** What separates the cells of a row. The cells of an `aligned` table are at least two spaces apart. */
export type Separator = "tab" | "semicolon" | "bar" | "comma" | "aligned" | "space" | "none";

/** A single column is parsed with a control character that no file has, so that its quotes are still removed. */
const delimiters = { tab: "\t", semicolon: ";", bar: "|", comma: ",", none: "\x1f" } as const;

/** A word, or a text in quotes. R escapes a quote with a backslash, and other programs double it. */
const word = /"(?:\\.|""|[^"\\])*"(?= |$)|[^ ]+/g;

/** Whether a table has no way to write an empty cell, so that a short row does not show which cell it lacks. */
export function isSpaced(separator: Separator): separator is "aligned" | "space" {
  return separator === "aligned" || separator === "space";
}

/** Calls `visit` with the cells of each row and its line, from 1. `isBroken` means that a quote is misplaced, so the cells may be wrong. */
export function eachRow(
  text: string,
  separator: Separator,
  visit: (cells: readonly string[], line: number, isBroken: boolean) => void,
): void {
  let line = 1;
  if (isSpaced(separator)) {
    for (const row of text.split("\n")) visit(splitAtSpaces(row, separator === "aligned"), line++, false);
    return;
  }
  const mayHaveBreaks = text.includes('"');
  Papa.parse<string[]>(text, {
    delimiter: delimiters[separator],
    newline: "\n",
    // The fast mode splits the whole text into lines first.
    fastMode: false,
    step({ data, errors }) {
      visit(data, line++, errors.length > 0);
      // A quoted field may go over several lines.
      if (mayHaveBreaks) for (const cell of data) line += cell.split("\n").length - 1;
    },
  });
}

function splitAtSpaces(row: string, isAligned: boolean): string[] {
  const line = stripVTControlCharacters(row).trim();
  // Dashes underline the headings.
  if (/^[\s=-]*$/.test(line)) return [];
  if (isAligned) return line.split(/\s{2,}/);
  const cells: string[] = [];
  for (const text of line.match(word) ?? []) {
    const last = cells.at(-1) ?? "";
    const isUnitOfLast = /^[([].*[)\]]$/.test(text) || (isUnit(text) && /[.,]\d+$/.test(last));
    // The sign in "- 0.1" must not be dropped as a label.
    const continues = last !== "" && (isUnitOfLast || /^[-+−<>]$/.test(last));
    cells.push(continues ? `${cells.pop()} ${text}` : text.replace(/\\(["\\])(?!$)/g, "$1"));
  }
  return cells;
}
