import type { Cell, Refuse } from "./refuse.ts";

/** The character before the decimals. */
export type DecimalMark = "." | ",";

/** How the numbers of a file are written. */
export interface NumberFormat {
  readonly decimal: DecimalMark;
  /** Whether the other mark is known to separate thousands, as in 1,234.5. */
  readonly hasThousands: boolean;
  /** Set if the file's decimal mark is ambiguous: a number that could be misread, and advice for that case. */
  readonly assumption?: { readonly cell: Cell; readonly why: string };
}

/** A number with its unit, if it has one; or why it is none. */
export type ReadNumber = { readonly value: number; readonly unit?: string } | { readonly reason: string };

const remedy = "say which with --decimal point or --decimal comma";

/** No number is longer. This bounds the time that the expressions below take. */
const maxLength = 60;

/** Spaces and apostrophes between groups of three digits: 1 234 and 1'234. */
const plainGroups = /(?<=\d)[\s'’](?=\d{3}(?!\d))/g;

/** 1.234 or 1.234.567,8: the mark between groups of three digits, and the other one behind them. */
const grouped = /^\d{1,3}([.,])\d{3}(?:\1\d{3})*(?:(?!\1)[.,]\d*)?$/;

/** Most readings are written like this, and need no further parsing. */
const simple = /^-?\d+(?:\.\d+)?$/;

/** A number whose point cannot separate thousands. */
const pointDecimal = /^-?\d{1,20}\.(?:\d\d?|\d{4,20})$/;

/** Mantissa, exponent and unit. */
const shape = /^([+-]?[\d.,]*)(e[+-]?\d+)?\s*([^\d\s.,+-].*)?$/i;

/** What gauges write behind a number. Other words there are more likely a slip. */
const units =
  /^(?:[nµμumcdk]?m|in(?:ch)?|mil|thou|["″%°]|°?[CF]|K|deg|[µμum]?rad|[µμumk]?g|t|lbs?|oz|[µμumcd]?l|[mkM]?N|[mckM]?Nm|[hkM]?Pa|m?bar|psi|HRC|HV|HB|[nµμum]?s|min|h|[kM]?Hz|rpm|[µμumk]?[VAW]|[mkM]?Ω|Ra|pcs)[²³23]?$/iu;

/** Collects what the numbers of a file show about their format. */
export class NumberSurvey {
  /** How many numbers have each decimal mark. */
  readonly seen = { ".": 0, ",": 0 };
  hasThousands = false;
  /** The first number such as 1.234, whose mark may separate thousands. */
  unclear: Cell | undefined;

  add(cell: Cell): void {
    if (pointDecimal.test(cell.text)) {
      this.seen["."] += 1;
      return;
    }
    const [digits = ""] = /[\d.,]+/.exec(plain(cell.text)) ?? [];
    const mark = grouped.exec(digits)?.[1] as DecimalMark | undefined;
    if (mark === undefined || digits.startsWith("0")) {
      if (/^\d*[.,]\d*$/.test(digits)) this.seen[digits.includes(".") ? "." : ","] += 1;
    } else if (/[.,].*[.,]/.test(digits)) {
      this.hasThousands = true;
      this.seen[otherMark(mark)] += 1;
    } else this.unclear ??= cell;
  }
}

/** Detects the number format from all numbers of a file. */
export function numberFormatOf(
  { seen, hasThousands, unclear }: NumberSurvey,
  separator: string,
  refuse: Refuse,
): NumberFormat {
  if (seen["."] + seen[","] > 0) return { decimal: seen["."] >= seen[","] ? "." : ",", hasThousands };
  if (unclear === undefined) return { decimal: ".", hasThousands };
  const text = plain(unclear.text);
  const decimal = text.includes(".") ? "." : ",";
  // Who writes commas between the fields has points in the numbers, so this comma may well separate thousands.
  if (separator === "," && decimal === ",") return refuse(unclear, `${readings(text)}: ${remedy}`);
  // Excel puts semicolons between the fields where it writes decimal commas.
  if (separator === (decimal === "." ? "," : ";")) return { decimal, hasThousands };
  // Gauges with three decimals are far more common than measured values in whole thousands.
  return {
    decimal,
    hasThousands,
    assumption: {
      cell: unclear,
      why: `is read as ${text.replace(",", ".")}, not ${text.replace(/[.,]/, "")}: ${remedy}`,
    },
  };
}

/** Reads a number, such as `1,234.5`, `-2e-1` or `1.32 mm`. */
export function readNumber(original: string, { decimal, hasThousands }: NumberFormat): ReadNumber {
  if (decimal === "." && original.length <= maxLength && simple.test(original)) return { value: Number(original) };
  if (/^#+$/.test(original)) return { reason: "is no number: Excel writes # where a column is too narrow" };
  const none = { reason: "is no number" };
  const [, mantissa = "", exponent = "", unit] = shape.exec(plain(original)) ?? [];
  const [whole = "", decimals = "", ...more] = mantissa.split(decimal);
  if (more.length > 0 || !/\d/.test(mantissa) || (unit !== undefined && !units.test(unit))) return none;
  const thousands = otherMark(decimal);
  if (mantissa.includes(thousands)) {
    if (!grouped.test(mantissa.replace(/^[+-]/, "")) || decimals.includes(thousands)) {
      const name = decimal === "." ? "point" : "comma";
      return { reason: `is no number with a decimal ${name}, as others in this file have` };
    }
    if (!hasThousands) return { reason: readings(original) };
  }
  const value = Number(`${whole.replaceAll(thousands, "")}.${decimals}${exponent}`);
  if (!Number.isFinite(value)) return none;
  return unit === undefined ? { value } : { value, unit };
}

/** Whether a cell is a number with either decimal mark. */
export function isNumber(text: string): boolean {
  return ([".", ","] as const).some((decimal) => "value" in readNumber(text, { decimal, hasThousands: true }));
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

function readings(text: string): string {
  return `may be ${text.replace(/[.,]/, "")} or ${text.replace(",", ".")}`;
}
