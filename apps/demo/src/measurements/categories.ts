import { quote } from "../unusable-file.ts";
import { cleanCell } from "./cells.ts";
import { type ColumnChoice, type Header, listColumns, noColumn } from "./columns.ts";
import { columnArgument, isDerived } from "./example-column.ts";
import type { RawRow } from "./raw-rows.ts";
import { NeedsOption } from "./refuse.ts";
import { hasDate } from "./times.ts";

/** Most labels that are retained of a column. A column with more has serial numbers or free text. */
const maxLabels = 10_000;

/** Headings that may mean a station. They are not read as one, since a "line" may also be that of an order or a printout. */
const stationWords = /^(?:line|lathe|press|spindle|cell|equipment|work ?cent(?:er|re)|maschine|linie|anlage)\b/i;

/** The labels in an unread column. */
interface Category {
  readonly index: number;
  readonly labels: Set<string>;
  filledCount: number;
  /** How many rows of the file's first sample have each label. */
  readonly inFirstSample: Map<string, number>;
}

/** Finds the unread columns that divide a file's rows into characteristics or stations, which must not share a chart. */
export class CategorySurvey {
  readonly #header: Header;
  readonly #columns: readonly Category[];
  #first: RawRow | undefined;

  constructor(header: Header) {
    this.#header = header;
    this.#columns = header.possibleCategories
      .filter((index) => !isDerived(header.names[index]))
      .map((index) => ({ index, labels: new Set(), filledCount: 0, inFirstSample: new Map() }));
  }

  add(row: RawRow): void {
    const { sample, characteristic } = (this.#first ??= row);
    const isFirstSample = sample !== undefined && row.sample === sample && row.characteristic === characteristic;
    for (const column of this.#columns) {
      const label = cleanCell(row.cells[column.index] ?? "");
      if (column.labels.size > maxLabels) continue;
      if (!column.labels.has(label) && !isNameOrCode(label)) continue;
      column.labels.add(label);
      column.filledCount++;
      if (isFirstSample) column.inFirstSample.set(label, (column.inFirstSample.get(label) ?? 0) + 1);
    }
  }

  /** @throws NeedsOption if a column with repeating labels may name the stations or the characteristics */
  refuseCategories(path: string, choice: ColumnChoice): void {
    const header = this.#header;
    const refuse = ({ index, labels: [a = "", b = "", more] }: Category, what: string, advice: string): never => {
      const examples = [quote(a), quote(b), ...(more === undefined ? [] : ["…"])].join(", ");
      throw new NeedsOption(
        `${path} may have several ${what}s, since its rows differ in ${listColumns(header, [index])} (${examples}).\n${advice}`,
        `--${what}`,
        columnArgument(header, index),
      );
    };
    const categories = this.#columns.filter(
      ({ labels: { size }, filledCount }) => size > 1 && size < filledCount && size <= maxLabels,
    );
    const station = categories.find(
      (column) =>
        stationWords.test(header.names[column.index] ?? "") || (header.isCharacteristicKnown && dividesEvenly(column)),
    );
    if (station !== undefined && header.cells.station.length === 0 && choice.station === undefined) {
      refuse(
        station,
        "station",
        `If all rows come from one process, add --station ${noColumn}. Otherwise, name the column by --station`,
      );
    }
    // Once the user has named the readings and their subgroups, plain numbers in another column are other readings.
    const isDescribed = choice.value !== undefined && typeof choice.subgroup === "string";
    const characteristic = categories.find(
      (column) =>
        !isDescribed ||
        dividesEvenly(column) ||
        column.labels.values().some((label) => !/^(?:0|[1-9]\d*)$/.test(label)),
    );
    if (characteristic !== undefined && !header.isCharacteristicKnown) {
      refuse(
        characteristic,
        "characteristic",
        `If all rows measure the same, add --characteristic ${noColumn}. If that column has machines, name it by --station. ` +
          "Otherwise, name the column that says what was measured",
      );
    }
  }
}

/** Whether a column divides the first sample into equal parts of several rows, as the stations do that each took a sample 1. */
function dividesEvenly({ inFirstSample }: Category): boolean {
  const sizes = new Set(inFirstSample.values());
  return inFirstSample.size > 1 && sizes.size === 1 && !sizes.has(1);
}

/** Whether a cell may say what was measured, as "Lead", "01051" and "7439-92-1" do. Dates, times and decimal numbers do not. */
function isNameOrCode(cell: string): boolean {
  return /^\d+$/.test(cell) || (/\p{L}|^\d+(?:-\d+)+$/u.test(cell) && !hasDate(cell));
}
