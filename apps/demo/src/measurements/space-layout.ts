import { cleanCell } from "./cells.ts";
import { isNumber, isUnit } from "./numbers.ts";
import { hasFraction, most } from "./shape.ts";
import { namesStatistic } from "./summary-rows.ts";

/** A cell with its quotes, and its position in the line. */
interface Field {
  readonly text: string;
  readonly start: number;
  readonly end: number;
}

/** Whether a single space between two words is inside a cell. */
type Joins = (left: string, right: string) => boolean;

/** A word, or a text in quotes. R escapes a quote with a backslash, and other programs double it. */
const word = /"(?:\\.|""|[^"\\])*"(?= |$)|[^ ]+/g;

const joinsUnquoted: Joins = (left, right) => !left.endsWith('"') && !right.startsWith('"');
const joinsHeadingUnit: Joins = (_left, right) => /^[([].*[)\]]$/.test(right);
const joinsTimeOrUnit: Joins = (left, right) =>
  joinsHeadingUnit(left, right) ||
  (/\d$/.test(left) && /^(?:\d\d?:\d\d|[AP]M$)/.test(right)) ||
  (/[.,]\d+$/.test(left) && isUnit(right));

/** One way to divide the lines of a table at their spaces. */
export class SpaceLayout {
  /** The index of the header's line; -1 if there is none. */
  readonly headerIndex: number;
  /** The number of columns, without row names. */
  readonly width: number;
  /** How many of the first lines have a number, and a cell for each column. */
  readonly fittingRows: number;
  readonly #joins: Joins;
  readonly #headings: readonly Field[];
  readonly #hasRowNames: boolean;
  readonly #isAligned: boolean;

  /** The layout that fits most of the first lines of a file. */
  static of(lines: readonly string[]): SpaceLayout {
    // Two spaces show best where a cell ends, unless the widest cells have only one between them.
    const isTight = most(lines.filter(hasNumber), (line) => fieldsOf(line, joinsUnquoted).some(hidesReading));
    const narrow = [joinsHeadingUnit, joinsTimeOrUnit];
    // pandas may put only one space between the headings above cells that are two apart.
    const withTightHeader = new SpaceLayout(lines, joinsUnquoted, joinsHeadingUnit);
    return (isTight ? [...narrow, joinsUnquoted] : [joinsUnquoted, ...narrow])
      .map((joins) => new SpaceLayout(lines, joins))
      .concat(withTightHeader)
      .reduce((best, layout) => (layout.fittingRows > best.fittingRows ? layout : best));
  }

  private constructor(lines: readonly string[], joins: Joins, joinsInHeader: Joins = joins) {
    const rows = lines
      .map((line, index) => ({ line, index, fields: fieldsOf(line, joins) }))
      .filter(({ line }) => !isBlank(line));
    const isData = rows.map(({ fields }) => fields.some(isNumeric));
    const first = startOfData(
      rows.map(({ fields }) => fields),
      isData,
    );
    const data = rows.filter((_, at) => at >= first && isData[at]);
    this.#joins = joins;
    this.#headings = fieldsOf(rows[first - 1]?.line ?? "", joinsInHeader);
    this.#hasRowNames = most(data, ({ fields }) => beginsWithRowName(fields, this.#headings));
    this.#isAligned = most(data, ({ line }) => line.includes("  "));
    this.headerIndex = rows[first - 1]?.index ?? -1;
    this.width = this.#headings.length || (data[0]?.fields.length ?? 0);
    const isDivided = this.width > 1 || this.#hasRowNames;
    this.fittingRows = isDivided ? data.filter(({ line, index }) => this.cellsOf(line, index) !== undefined).length : 0;
  }

  /** Whether each row with a number has one field more than the header, which is not known to be a row name. */
  lacksHeading(lines: readonly string[]): boolean {
    if (this.headerIndex === -1 || this.#hasRowNames) return false;
    const rows = lines.slice(this.headerIndex + 1).filter(hasNumber);
    return rows.every((line) => fieldsOf(line, this.#joins).length === this.width + 1);
  }

  /** A line's cell for each column, or undefined if its spaces do not show them. */
  cellsOf(line: string, index: number): string[] | undefined {
    if (index === this.headerIndex) return this.#headings.map(({ text }) => text);
    const fields = fieldsOf(line, this.#joins);
    const rowName = this.#hasRowNames ? fields.shift()?.text : undefined;
    // Without its name, a row such as "Mean" would be read as a sample.
    if (rowName !== undefined && namesStatistic(rowName.replaceAll('"', ""))) return this.#headings.map(() => rowName);
    // A line such as "10 503.4" has a reading, although this layout makes it only a row name.
    if (rowName !== undefined && fields.length === 0 && wordsOf(rowName).length > 1) return undefined;
    if (fields.length === this.width) return fields.map(({ text }) => text);
    if (fields.length > this.width || index < this.headerIndex) return undefined;
    if (this.#isAligned) return cellsBelow(this.#headings, fields);
    // Where one space is the separator, each further space stands for an empty cell.
    const words = wordsOf(line);
    const cells = line
      .replace(word, "x")
      .split(" ")
      .map((cell) => cell && (words.shift() ?? ""))
      .slice(this.#hasRowNames ? 1 : 0);
    return cells.length === this.width && cells.filter(Boolean).length === fields.length ? cells : undefined;
  }
}

/** The words of a line. A text in quotes is one word. */
export function wordsOf(line: string): string[] {
  return line.match(word) ?? [];
}

/** Whether one of a line's words is a number. */
export function hasNumber(line: string): boolean {
  return wordsOf(line).map(cleanCell).some(isNumber);
}

/** Whether a line is empty, or only underlines the headings. */
export function isBlank(line: string): boolean {
  return /^[\s=-]*$/.test(line);
}

function fieldsOf(line: string, joins: Joins): Field[] {
  const fields: Field[] = [];
  let previous = "";
  for (const { 0: text, index } of line.matchAll(word)) {
    const continues = fields.at(-1)?.end === index - 1 && joins(previous, text);
    const start = continues ? (fields.pop() as Field).start : index;
    const end = index + text.length;
    fields.push({ text: line.slice(start, end), start, end });
    previous = text;
  }
  return fields;
}

function isNumeric({ text }: Field): boolean {
  return isNumber(cleanCell(text));
}

/** Whether a field such as "1 10" or "A 10.5" may be several cells. "Line 1" and "10.5 mm" are not. */
function hidesReading(field: Field): boolean {
  const words = wordsOf(field.text);
  const numbers = words.filter(isNumber);
  return numbers.length > 1 || (!isNumeric(field) && numbers.some(hasFraction));
}

/** The start of the first run of rows with numbers that is no title: one of its rows has the most common pattern of numbers. */
function startOfData(rows: readonly (readonly Field[])[], isData: readonly boolean[]): number {
  const patterns = rows.map((fields) => fields.map(isNumeric).join());
  const counts = patterns.map((pattern, at) => (isData[at] ? patterns.filter((each) => each === pattern).length : 0));
  return isData.lastIndexOf(false, counts.indexOf(Math.max(...counts))) + 1;
}

/** R and pandas write a column of row names without a heading. A label or a number with a space in it also adds a field. */
function beginsWithRowName(fields: readonly Field[], headings: readonly Field[]): boolean {
  const [name] = fields;
  const [heading] = headings;
  if (name === undefined || heading === undefined || fields.length !== headings.length + 1) return false;
  if (name.text.startsWith('"') && heading.text.startsWith('"')) return true;
  if (!/^\d+$/.test(name.text)) return false;
  const mayBeThousands = fields.some(({ text }, at) => at > 0 && isNumber(`${fields[at - 1]?.text} ${text}`));
  return name.end < heading.start || (fields.every(isNumeric) && !mayBeThousands);
}

/** Places the fields of a row with empty cells. Undefined unless each field is below a heading of its own. */
function cellsBelow(headings: readonly Field[], fields: readonly Field[]): string[] | undefined {
  const cells = headings.map(() => "");
  for (const { text, start, end } of fields) {
    const isAbove = (heading: Field): boolean => heading.start < end && start < heading.end;
    const column = headings.findIndex(isAbove);
    if (cells[column] !== "" || column !== headings.findLastIndex(isAbove)) return undefined;
    cells[column] = text;
  }
  return cells;
}
