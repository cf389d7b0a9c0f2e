import { quote } from "../unusable-file.ts";
import { cleanCell } from "./cells.ts";
import { type Header, listColumns, noColumn } from "./columns.ts";
import { columnArgument, isDerived } from "./example-column.ts";
import { AmbiguousColumns } from "./refuse.ts";
import { hasDate } from "./times.ts";

/** Most labels that are retained of a column. A column with more has serial numbers or free text. */
const maxLabels = 10_000;

/** Finds the unread columns that divide a file's rows into categories, as the analytes in a laboratory's export do. */
export class CategorySurvey {
  readonly #header: Header;
  readonly #columns: readonly { readonly index: number; readonly labels: Set<string>; filledCount: number }[];

  constructor(header: Header) {
    this.#header = header;
    this.#columns = header.possibleCharacteristics
      .filter((index) => !isDerived(header.names[index]))
      .map((index) => ({ index, labels: new Set(), filledCount: 0 }));
  }

  add(cells: readonly string[]): void {
    for (const column of this.#columns) {
      const label = cleanCell(cells[column.index] ?? "");
      if (column.labels.size > maxLabels) continue;
      if (!column.labels.has(label) && !isNameOrCode(label)) continue;
      column.labels.add(label);
      column.filledCount++;
    }
  }

  /** @throws AmbiguousColumns if a column has several labels, and one of them repeats */
  refuseCategories(path: string): void {
    const categories = this.#columns.filter(
      ({ labels: { size }, filledCount }) => size > 1 && size < filledCount && size <= maxLabels,
    );
    const [first] = categories;
    if (first === undefined) return;
    const described = categories.map(({ index, labels: [a = "", b = "", more] }) => {
      const examples = [quote(a), quote(b), ...(more === undefined ? [] : ["…"])];
      return `${listColumns(this.#header, [index])} (${examples.join(", ")})`;
    });
    throw new AmbiguousColumns(
      `${path} may have several characteristics, since its rows differ in ${described.join(" and ")}.\n` +
        `If all rows measure the same, add --characteristic ${noColumn}. Otherwise, name the column that says what was measured`,
      "--characteristic",
      columnArgument(this.#header, first.index),
    );
  }
}

/** Whether a cell may say what was measured, as "Lead", "01051" and "7439-92-1" do. Dates, times and decimal numbers do not. */
function isNameOrCode(cell: string): boolean {
  return /^\d+$/.test(cell) || (/\p{L}|^\d+(?:-\d+)+$/u.test(cell) && !hasDate(cell));
}
