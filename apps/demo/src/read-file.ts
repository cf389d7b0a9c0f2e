import { readFileSync, statSync } from "node:fs";
import { UnusableFile } from "./unusable-file.ts";

const reasons: Readonly<Record<string, string>> = {
  ENOENT: "there is no such file",
  EISDIR: "it is a folder",
  EACCES: "you may not read it",
};

/** Options of {@link readText}. */
interface TextOptions {
  readonly maxBytes: number;
  /** A label that `TextDecoder` knows. The default is UTF-8. */
  readonly encoding?: string | undefined;
  /** What the error tells the user to do if the file is not in that encoding. */
  readonly remedy: string;
}

/**
 * Reads a file's text, with line ends of `\n`.
 *
 * @throws UnusableFile if the file is missing, too large, or not valid in the encoding
 */
export function readText(path: string, { maxBytes, encoding = "UTF-8", remedy }: TextOptions): string {
  const bytes = readBytes(path, maxBytes);
  const message = `${path} is not ${encoding} text: ${remedy}`;
  let text: string;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (error) {
    throw new UnusableFile(message, { cause: error });
  }
  if (text.includes("\0")) throw new UnusableFile(message);
  return text.replace(/\r\n?/g, "\n");
}

function readBytes(path: string, maxBytes: number): Buffer {
  let size: number;
  try {
    size = statSync(path).size;
    if (size <= maxBytes) return readFileSync(path);
  } catch (error) {
    const { code = "", message } = error as NodeJS.ErrnoException;
    throw new UnusableFile(`Cannot read ${path}: ${reasons[code] ?? message}`, { cause: error });
  }
  throw new UnusableFile(`${path} has ${megabytes(size)} MB, and at most ${megabytes(maxBytes)} MB are read`);
}

function megabytes(bytes: number): string {
  return (bytes / 1e6).toFixed(bytes < 1e7 ? 1 : 0);
}
