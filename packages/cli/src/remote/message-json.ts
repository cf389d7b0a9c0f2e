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
    return parseExactly(text);
  } catch (error) {
    throw new UsageError(`The message is not valid JSON: ${causeIn(text) ?? (error as Error).message}`);
  }
}

/** Like `JSON.parse`, but integers outside the safe range become a `bigint`. */
function parseExactly(text: string): unknown {
  const value = JSON.parse(text) as unknown;
  let isChanged = false;
  const mark = unusedCharacter(JSON.stringify(value));
  const marked = text.replace(stringOrNumber, (token) => {
    if (!/^-?\d+$/.test(token) || Number.isSafeInteger(Number(token))) return token;
    isChanged = true;
    return `"${mark}${token}"`;
  });
  if (!isChanged) return value;
  return JSON.parse(marked, (_, part: unknown) =>
    typeof part === "string" && part.startsWith(mark) ? BigInt(part.slice(1)) : part,
  );
}

/** The first decimal in a JSON text that has other digits as a `number`. Integers are parsed exactly. */
export function roundedDecimalIn(text: string): string | undefined {
  const digitsOf = (number: string): string => number.replace(/[-.]|e.*/gi, "").replace(/^0+|0+$/g, "");
  const decimals = text.match(stringOrNumber)?.filter((token) => /^-?\d+[.e]/i.test(token));
  return decimals?.find((token) => digitsOf(token) !== digitsOf(String(Number(token))));
}

/** A character from Unicode's Private Use Area that does not occur in `text`. */
function unusedCharacter(text: string): string {
  let code = 0xe000;
  while (text.includes(String.fromCharCode(code))) code++;
  return String.fromCharCode(code);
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
