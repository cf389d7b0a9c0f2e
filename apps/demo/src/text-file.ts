import { readFileSync, statSync } from "node:fs";

/** Thrown for a file that cannot be used at all. The message says why in one line. */
export class UnusableFile extends Error {}

/** Files that people take for text, by their first bytes in hexadecimal. */
const otherFormats: readonly (readonly [start: string, what: string])[] = [
  ["504b0304", "an Excel workbook, or another zipped file"],
  ["d0cf11e0", "an old Excel workbook"],
  ["25504446", "a PDF"],
  ["1f8b", "a gzip archive"],
];

const reasons: Readonly<Record<string, string>> = {
  ENOENT: "there is no such file",
  EISDIR: "it is a folder",
  EACCES: "you may not read it",
};

/** How a text was stored, and the text itself with line ends of `\n`. */
export interface TextFile {
  readonly text: string;
  readonly encoding: "UTF-8" | "UTF-16" | "Windows-1252";
}

/**
 * Reads text as editors, Excel and PowerShell save it.
 *
 * @throws UnusableFile if the file is missing, larger than `maxBytes`, or no text
 */
export function readTextFile(path: string, maxBytes: number): TextFile {
  let bytes: Buffer;
  try {
    const { size } = statSync(path);
    if (size > maxBytes) {
      throw new UnusableFile(`${path} has ${megabytes(size)} MB, and at most ${megabytes(maxBytes)} MB are read`);
    }
    bytes = readFileSync(path);
  } catch (error) {
    if (error instanceof UnusableFile) throw error;
    const { code = "", message } = error as NodeJS.ErrnoException;
    throw new UnusableFile(`Cannot read ${path}: ${reasons[code] ?? message}`, { cause: error });
  }
  return decodeText(bytes, path);
}

/** @throws UnusableFile if `bytes` are no text; `path` is for the message */
export function decodeText(bytes: Buffer, path: string): TextFile {
  const start = bytes.toString("hex", 0, 4);
  const other = otherFormats.find(([signature]) => start.startsWith(signature));
  if (other !== undefined) throw new UnusableFile(`${path} is ${other[1]}: save it as "CSV UTF-8" or as text`);
  // Text without a byte-order mark begins with a letter, a digit or a sign. In UTF-16 these have a zero byte.
  if (start === "00000000") throw new UnusableFile(`${path} is no text: it begins with zero bytes`);
  if (/^(fffe|..00..00)/.test(start)) return decode("utf-16le", "UTF-16");
  if (/^(feff|00..00..)/.test(start)) return decode("utf-16be", "UTF-16");
  try {
    return decode("utf-8", "UTF-8");
  } catch {
    // What Excel calls "CSV" is in the code page of its Windows: 1252 in Western Europe and America. These bytes do not occur in it.
    if (bytes.some((byte) => byte === 0x81 || byte === 0x8d || byte === 0x8f || byte === 0x90 || byte === 0x9d)) {
      throw new UnusableFile(`${path} is neither UTF-8 nor Windows-1252: save it as "CSV UTF-8"`);
    }
    return decode("windows-1252", "Windows-1252");
  }

  function decode(label: string, encoding: TextFile["encoding"]): TextFile {
    const text = new TextDecoder(label, { fatal: true }).decode(bytes);
    return { text: text.includes("\r") ? text.replace(/\r\n?/g, "\n") : text, encoding };
  }
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(bytes < 1e7 ? 1 : 0);
}

/** Formats text from a file for a message: shortened, and without terminal control characters. */
export function quote(text: string): string {
  const short = text.length > 60 ? `${text.slice(0, 60)}…` : text;
  return JSON.stringify(short).replace(/[\x7f-\x9f]/g, (c) => `\\u00${c.charCodeAt(0).toString(16)}`);
}
