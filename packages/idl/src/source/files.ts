/** Reads a file synchronously, like `readFileSync`, but returns undefined if it does not exist. */
export type ReadFile = (path: string) => Uint8Array | undefined;

/** The size limit for a file together with all files that it imports, in characters. */
const maxChars = 32 * 2 ** 20;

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
 * @throws Error if the file does not exist, TypeError if `path` is source text
 */
export function readText(path: string, read: ReadFile, parser: string): string {
  let bytes: Uint8Array | undefined;
  try {
    bytes = read(path);
  } catch (error) {
    // Long source text fails with ENAMETOOLONG.
    if (!sourceText.test(path)) throw error;
  }
  if (bytes !== undefined) return decodeText(bytes);
  if (sourceText.test(path)) throw new TypeError(`Expected a file path, got source text; pass ${parser}(text) instead`);
  throw new Error(`There is no file ${path}`);
}

interface Globals {
  readonly TextDecoder: new (
    encoding: string,
    options: { ignoreBOM: boolean },
  ) => { decode(bytes: Uint8Array): string };
}

const { TextDecoder } = globalThis as unknown as Globals;

/** Decodes a file as UTF-8, or as UTF-16 (written by some Windows editors). Keeps a byte order mark. */
export function decodeText(bytes: Uint8Array, encoding: string = encodingOf(bytes)): string {
  return new TextDecoder(encoding, { ignoreBOM: true }).decode(bytes);
}

function encodingOf([first, second]: Uint8Array): string {
  return first === 0xff && second === 0xfe ? "utf-16le" : first === 0xfe && second === 0xff ? "utf-16be" : "utf-8";
}
