/** The text of one file, which knows where its lines are. */
export interface Source {
  /** The name by which others import it. Empty for text that was passed without a name. */
  readonly path: string;
  readonly text: string;
}

/** @throws SyntaxError always: `shop.proto:3:5: expected ";"`, or `line 3, column 5: …` for text without a name */
export function failAt({ path, text }: Source, offset: number, message: string): never {
  const lines = text.slice(0, offset).split(/\r\n|\r|\n/);
  const [line, column] = [lines.length, (lines.at(-1) as string).length + 1];
  throw new SyntaxError(`${path === "" ? `line ${line}, column ${column}` : `${path}:${line}:${column}`}: ${message}`);
}
