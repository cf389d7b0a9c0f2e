import { UsageError } from "../shell/command-line.ts";

/** Advice on quoting JSON in each shell. */
const quoting =
  `In sh, zsh and PowerShell 7 type '{"name":"Ada"}', in cmd.exe and older PowerShells ` +
  `"{\\"name\\":\\"Ada\\"}", or read it from a file: - < message.json`;

/** Matches each string and number of a JSON text. */
const stringOrNumber = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;

/** Parses a JSON message from an argument or a file. @throws UsageError that explains common quoting mistakes */
export function parseMessage(original: string): unknown {
  const text = original.replace(/^\uFEFF/, "");
  if (text.includes("\uFFFD")) throw new UsageError("The message is not valid UTF-8. Save the file as UTF-8");
  try {
    return JSON.parse(text, withExactIntegers);
  } catch (error) {
    throw new UsageError(`The message is not valid JSON: ${causeIn(text) ?? (error as Error).message}`);
  }
}

/** A reviver for `JSON.parse` that makes each integer outside the safe range a `bigint`, with all its digits. */
function withExactIntegers(_key: string, value: unknown, { source = "" }: { readonly source?: string } = {}): unknown {
  return /^-?\d+$/.test(source) && !Number.isSafeInteger(value) ? BigInt(source) : value;
}

/** The first decimal in a JSON text that has other digits as a `number`. Integers are parsed exactly. */
export function roundedDecimalIn(text: string): string | undefined {
  const digitsOf = (number: string): string => number.replace(/[-.]|e.*/gi, "").replace(/^0+|0+$/g, "");
  const decimals = text.match(stringOrNumber)?.filter((token) => /^-?\d+[.e]/i.test(token));
  return decimals?.find((token) => digitsOf(token) !== digitsOf(String(Number(token))));
}

function causeIn(text: string): string | undefined {
  if (text.trim() === "") return "it is empty";
  if (text.startsWith("'")) return `the shell did not remove the single quotes. ${quoting}`;
  const typographic = /[“”„‟«»]/.exec(text)?.[0];
  if (typographic !== undefined && !text.includes('"')) return `it has ${typographic} in place of "`;
  if (/^\s*[[{].*\p{L}/su.test(text) && !text.includes('"'))
    return `it has no double quotes; the shell may have removed them. ${quoting}`;
  return undefined;
}
