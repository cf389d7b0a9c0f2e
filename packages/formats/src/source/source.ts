/** The path and text of an IDL file. */
export interface Source {
  /** The path by which other files import this file. Empty for text that was passed without a path. */
  readonly path: string;
  readonly text: string;
  /** Whether to leave the `doc` of all declarations empty, which saves time. */
  readonly skipsDocs?: boolean | undefined;
}

/** A range in the text of a file: the offset of its first character, and the offset after its last. */
export interface Span {
  readonly start: number;
  readonly end: number;
}

/** An unresolved name as written, such as `shop.v1.Order`, with its offset in the file. */
export interface Reference {
  readonly name: string;
  readonly at: number;
}

/** A mutable version of `T`, for a parsed IDL declaration that is completed later, when type names are resolved. */
export type Draft<T> = { -readonly [K in keyof T]: T[K] };

/** Throws a SyntaxError whose message starts with its position. */
export function failAt(source: Source, offset: number, message: string): never {
  throw new SyntaxError(`${positionOf(source, offset)}: ${message}`);
}

/** Describes an offset as `shop.proto:3:5`, or as `line 3, column 5` if there is no path. */
export function positionOf({ path, text }: Source, offset: number): string {
  const lines = text.slice(0, offset).split(/\r\n|\r|\n/);
  const line = lines.length;
  const column = (lines.at(-1) as string).length + 1;
  return path === "" ? `line ${line}, column ${column}` : `${path}:${line}:${column}`;
}
