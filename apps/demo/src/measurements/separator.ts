import { quote } from "../unusable-file.ts";
import { type DecimalMark, isNumber } from "./numbers.ts";
import { type Cell, NeedsOption } from "./refuse.ts";
import { type TopRow, topRows } from "./shape.ts";
import type { Separator } from "./split-rows.ts";

/**
 * Finds the separator of a file whose header does not show it: the first of tab, semicolon, bar, comma and space that gives two rows with
 * a number, or else one. Lines that are one number each are a single column.
 *
 * @param top the first lines of the file
 * @throws NeedsOption if a comma or a space may as well be part of a number
 */
export function separatorOf(top: string, path: string, decimal: DecimalMark | undefined): Separator {
  const lines = topRows(top, "none");
  const textOf = (row: TopRow | undefined): string => row?.cells[0] ?? "";
  const refuse = (row: TopRow, other: Separator): never => {
    throw ambiguousSeparator(path, { text: textOf(row), line: row.line }, other);
  };
  const above = (row: TopRow): string => textOf(lines[lines.indexOf(row) - 1]);
  const numbers = lines.filter((row) => row.numbers.length > 0);
  const unspaced = numbers.filter((row) => !/\d \d/.test(textOf(row)));

  for (const needed of [2, 1]) {
    const divides = (separator: Separator): boolean =>
      topRows(top, separator).filter((row) => row.cells.length > 1 && row.numbers.length > 0).length >= needed;
    const unmistakable = (["tab", "semicolon", "bar"] as const).find(divides);
    if (unmistakable !== undefined) return unmistakable;

    const [first] = unspaced;
    if (first !== undefined && unspaced.length >= needed) {
      const headings = above(first).split(",");
      if (headings.some(isNumber) && headings.length > 1) return "comma";
      if (!unspaced.some((row) => textOf(row).includes(","))) return "none";
      if (headings.length > 1) return "comma";
      // A spreadsheet saves a single column without separators, so "10,5" below a single heading is one number.
      if (above(first) !== "" || decimal === "," || !textOf(first).includes(",")) return "none";
      return decimal === "." ? "comma" : refuse(first, "comma");
    }

    // In a table with spaces, a comma may only be part of a number. Without a header, "Lot 1,5" has two cells either way.
    const words = topRows(top, "space");
    const hasOtherCommas = words.some(({ cells }) => cells.some((cell) => cell.includes(",") && !isNumber(cell)));
    if (divides("comma") && (hasOtherCommas || words[0]?.numbers.length !== 0)) return "comma";
    if (!divides("space")) continue;
    const [spaced] = numbers;
    if (spaced === undefined || /" +"/.test(top)) return spacedSeparator(top);
    // A heading that is indented may be above row names.
    const heading = top.split("\n")[spaced.line - 2] ?? "";
    return /^\S+\s*$/.test(heading) ? "none" : refuse(spaced, "space");
  }
  return "none";
}

/** The refusal of a line that is one number, or else several cells with `separator` between them. */
export function ambiguousSeparator(path: string, { text, line }: Cell, separator: Separator): NeedsOption {
  return new NeedsOption(
    `${path} line ${line}: the ${separator} in ${quote(text)} may be part of a number, or separate columns: ` +
      `say which with --separator none or --separator ${separator}`,
    "--separator",
    "none",
  );
}

/** A table is `aligned` if two spaces give a row of headings as many cells as the row below it. */
export function spacedSeparator(top: string): Separator {
  const rows = topRows(top, "aligned");
  const isAligned = rows.some(({ cells, numbers }, index) => {
    const below = rows[index + 1];
    return numbers.length === 0 && cells.length > 1 && below?.cells.length === cells.length && below.numbers.length > 0;
  });
  return isAligned ? "aligned" : "space";
}
