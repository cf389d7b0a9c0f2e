import { quote } from "../unusable-file.ts";
import type { Cell, Refuse } from "./refuse.ts";
import type { Separator } from "./split-rows.ts";

/** The character before the decimals. */
export type DecimalMark = "." | ",";

/** How the numbers of a file are written. */
export interface NumberFormat {
  readonly decimal: DecimalMark;
  /** Set if the file's decimal mark is ambiguous: a number that could be misread, and advice for that case. */
  readonly assumption?: { readonly cell: Cell; readonly why: string };
}

/** A number with its unit, if it has one; or why it is none. */
type ReadNumber = { readonly value: number; readonly unit?: string } | { readonly reason: string };

const remedy = "say which with --decimal point or --decimal comma";

/** No number is longer. This bounds the time that the expressions below take. */
const maxLength = 60;

/** Spaces and apostrophes between groups of three digits: 1 234 and 1'234. */
const plainGroups = /(?<=\d)[\s'’](?=\d{3}(?!\d))/g;

/** 1.234 or 1.234.567,8: the mark between groups of three digits, and the other one behind them. */
const grouped = /^\d{1,3}([.,])\d{3}(?:\1\d{3})*(?:(?!\1)[.,]\d*)?$/;

/** Most readings are written like this, and need no further parsing. */
const simple = /^-?\d+(?:\.\d+)?$/;

/** Mantissa, exponent and unit. */
const shape = /^([+-]?[\d.,]*)(e[+-]?\d+)?\s*([^\d\s.,+-].*)?$/i;

/** What gauges write behind a number. Other words there are more likely a slip. */
const units =
  /^(?:[nµμumcdk]?m|in(?:ch)?|mil|thou|["″%°]|°?[CF]|K|deg|[µμum]?rad|[µμumk]?g|t|lbs?|oz|[µμumcd]?l|[mkM]?N|[mckM]?Nm|[hkM]?Pa|m?bar|psi|HRC|HV|HB|[nµμum]?s|min|h|[kM]?Hz|rpm|[µμumk]?[VAW]|[mkM]?Ω|Ra|pcs)[²³23]?$/iu;

/** Collects the decimal marks that the numbers of a file have. */
export class NumberSurvey {
  /** The first number with each decimal mark. `1.234` counts for the point, and `1.234.567` for the comma. */
  readonly first: Partial<Record<DecimalMark, Cell>> = {};
  /** Whether some number shows that its mark does not separate thousands, as `1.5` does and `1.234` does not. */
  isProven = false;
  /** Whether some number has no mark. A gauge that writes three decimals writes them in every reading. */
  hasWholeNumber = false;

  add(cell: Cell): void {
    if (this.isProven && this.first["."] !== undefined && simple.test(cell.text)) return;
    const digits = shape.exec(plain(cell.text))?.[1]?.replace(/^[+-]/, "") ?? "";
    const marks = digits.match(/[.,]/g) as DecimalMark[] | null;
    this.hasWholeNumber ||= marks === null && isNumber(cell.text);
    if (marks === null || !isNumber(cell.text)) return;
    const last = marks.at(-1) as DecimalMark;
    this.first[marks.length > 1 && marks[0] === last ? otherMark(last) : last] ??= cell;
    this.isProven ||= marks.length > 1 || digits.startsWith("0") || !grouped.test(digits);
  }
}

/** The format that all numbers of a file have. `refuse` is called if two numbers contradict each other. */
export function numberFormatOf(survey: NumberSurvey, separator: Separator, refuse: Refuse): NumberFormat {
  const { first, isProven, hasWholeNumber } = survey;
  const [cell, other] = Object.values(first).sort((a, b) => a.line - b.line);
  if (cell === undefined) return { decimal: "." };
  if (other !== undefined) {
    const why = `does not have the decimal mark of ${quote(cell.text)} in line ${cell.line}`;
    return refuse(other, `${why}. Correct the wrong cell, or ${remedy}; the other mark then separates thousands`);
  }
  const decimal = first["."] === undefined ? "," : ".";
  // Excel puts semicolons between the fields where it writes decimal commas.
  if (isProven || separator === (decimal === "." ? "comma" : "semicolon")) return { decimal };
  const [small, large] = [plain(cell.text).replace(",", "."), plain(cell.text).replace(/[.,]/, "")];
  // Who writes commas between the fields has points in the numbers, so this comma may well separate thousands. So may 1.002 beside 998.
  if (separator === "comma" || hasWholeNumber) return refuse(cell, `may be ${large} or ${small}: ${remedy}`);
  // Gauges with three decimals are far more common than measured values in whole thousands.
  return { decimal, assumption: { cell, why: `is read as ${small}, not ${large}: ${remedy}` } };
}

/** Reads a number, such as `1,234.5`, `-2e-1` or `1.32 mm`. */
export function readNumber(original: string, { decimal }: NumberFormat): ReadNumber {
  if (decimal === "." && original.length <= maxLength && simple.test(original)) return { value: Number(original) };
  if (/^#+$/.test(original)) return { reason: "is no number: Excel writes # where a column is too narrow" };
  const none = { reason: "is no number" };
  const [, mantissa = "", exponent = "", unit] = shape.exec(plain(original)) ?? [];
  const [whole = "", decimals = "", ...more] = mantissa.split(decimal);
  if (more.length > 0 || !/\d/.test(mantissa) || (unit !== undefined && !units.test(unit))) return none;
  const thousands = otherMark(decimal);
  if (mantissa.includes(thousands) && (!grouped.test(mantissa.replace(/^[+-]/, "")) || decimals.includes(thousands))) {
    return { reason: `is no number with a decimal ${decimal === "." ? "point" : "comma"}` };
  }
  const value = Number(`${whole.replaceAll(thousands, "")}.${decimals}${exponent}`);
  if (!Number.isFinite(value)) return none;
  return unit === undefined ? { value } : { value, unit };
}

/** Whether a cell is a number with either decimal mark. */
export function isNumber(text: string): boolean {
  return ([".", ","] as const).some((decimal) => "value" in readNumber(text, { decimal }));
}

/** Whether a cell is meant as a number, readable or not: `1.2.3`, `<0.01` and `(1.3)` are, but `n/a` and `#DIV/0!` are not. */
export function beginsLikeNumber(text: string): boolean {
  return /^[^\p{L}#\d]*\d/u.test(text);
}

/** Whether a cell has only a unit: "mm", "(mm)" or "[mm]". */
export function isUnit(text: string): boolean {
  return units.test(text.replace(/^[([]|[)\]]$/g, ""));
}

/** The text with plain digits, a plain minus sign, and nothing but points and commas between digits. Empty if it is too long. */
function plain(text: string): string {
  if (text.length > maxLength) return "";
  if (/^[\d.,+-]*$/.test(text)) return text;
  return text.normalize("NFKC").replace(/^[−–]/, "-").replace(plainGroups, "");
}

function otherMark(mark: DecimalMark): DecimalMark {
  return mark === "." ? "," : ".";
}
