import { failAt } from "./source.ts";

/** Reads a file synchronously, like `readFileSync`, but returns undefined if it does not exist. */
export type ReadFile = (path: string) => Uint8Array | undefined;

/** The size limit for a file together with all files that it imports, in characters. */
const maxChars = 32 * 1024 * 1024;

/** Checks `chars`, the size of an IDL file and its imports so far. @throws RangeError if it exceeds the limit */
export function assertSize(chars: number, file: string): void {
  if (chars > maxChars) throw new RangeError(`${file} and its imports have more than ${maxChars} characters`);
}

/** Matches IDL source text, as opposed to a path: a line break, a syntax statement, or a declaration with a body. */
const sourceText = /\n.*\S|^\s*(?:syntax|edition)\s*=|\b(?:service|message|struct|enum)\s[^{]*\{/;

/**
 * Reads and decodes a file.
 *
 * @param parser the function that takes source text, for the error if `path` is source text
 * @throws Error if the file does not exist, SyntaxError if it is not UTF-8, TypeError if `path` is source text
 */
export function readText(path: string, read: ReadFile, parser: string): string {
  let bytes: Uint8Array | undefined;
  try {
    bytes = read(path);
  } catch (error) {
    // Long source text fails with ENAMETOOLONG.
    if (!sourceText.test(path)) throw error;
  }
  if (bytes !== undefined) return decodeIdl(bytes, path);
  if (sourceText.test(path)) throw new TypeError(`Expected a file path, got source text; pass ${parser}(text) instead`);
  throw new Error(`There is no file ${path}`);
}

declare const TextDecoder: new (
  encoding: string,
  options: { fatal?: boolean; ignoreBOM: boolean },
) => { decode(bytes: Uint8Array): string };

/** Decodes UTF-8, and replaces invalid bytes with U+FFFD. Keeps a byte order mark. */
export function decodeText(bytes: Uint8Array): string {
  return new TextDecoder("utf-8", { ignoreBOM: true }).decode(bytes);
}

/** Matches a string literal or a comment of a `.proto` or `.thrift` file, or else U+FFFD. Captures all but comments. */
const literalOrComment = /("(?:[^"\\\r\n]|\\.)*"|'(?:[^'\\\r\n]|\\.)*'|\ufffd)|(?:\/\/|#)[^\r\n]*|\/\*[^]*?(?:\*\/|$)/g;

/**
 * Decodes an IDL file as UTF-8. As for protoc, its comments may be in any encoding. Keeps a byte order mark.
 *
 * @throws SyntaxError if bytes outside the comments are not UTF-8
 */
export function decodeIdl(bytes: Uint8Array, path: string): string {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    const text = decodeText(bytes);
    for (const { 1: code, index } of text.matchAll(literalOrComment)) {
      if (code?.includes("\ufffd"))
        failAt({ path, text }, index, "the text is not valid UTF-8. Save the file as UTF-8");
    }
    return text;
  }
}
