import { describeType } from "@pipit/thrift/internal";
import type { ThriftBlock, ThriftField, ThriftFile, ThriftSpan, ThriftType } from "@pipit/thrift";
import type { TextEdits } from "../../text/text-edits.ts";
import type { NeededField } from "./exported-types.ts";
import { thriftName } from "./names.ts";

/** The file that contracts are written into, and what there is to say about it. */
export interface ExportTarget {
  readonly file: ThriftFile;
  readonly text: string;
  readonly edits: TextEdits;
  /** What functions use that are in the file, but not in the contracts. Nothing is removed from these types. */
  readonly usedByOthers: ReadonlySet<ThriftType>;
  /** What changes mean for clients that have the file as it was. */
  readonly notes: string[];
  /** What cannot be written. */
  readonly problems: string[];
}

/** The largest number of a field. */
const maxId = 32767;

/** Gives numbers above all that are used, or that stand in comments as those of removed members. @throws Error if none is left */
export function* numbersAfter(used: readonly number[], max: number = maxId): Generator<number, never> {
  // Spreading a long list would overflow the stack.
  for (let next = used.reduce((largest, number) => Math.max(largest, number), 0) + 1; next <= max; next++) yield next;
  throw new Error(`There is no number left for a new member: ${max} is taken`);
}

/** `1: string id` for each field. */
export function fieldLines(fields: readonly NeededField[], numbers: Iterator<number>, isStruct: boolean): string[] {
  return fields.map(({ name, type, isOptional }) => {
    // Arguments and exceptions have no such word.
    const word = isOptional && isStruct ? "optional " : "";
    return `${numbers.next().value}: ${word}${type} ${thriftName(name)}`;
  });
}

/** What stands behind the members of a declaration: that of the first one, or else a comma. */
export function separatorOf({ text }: ExportTarget, [first]: readonly { readonly span: ThriftSpan }[]): string {
  const last = first === undefined ? "," : text.charAt(first.span.end - 1);
  return last === "," || last === ";" ? last : "";
}

/** Adds lines at the end of a declaration. */
export function addInside({ edits }: ExportTarget, { span, bodyEnd }: ThriftBlock, lines: readonly string[]): void {
  if (lines.length > 0) edits.addInside({ start: span.start, end: bodyEnd }, lines);
}

/** Leaves a removed member in a comment, so that nobody takes its number again. */
export function commentOut(
  { text, edits }: ExportTarget,
  { span }: { readonly span: ThriftSpan },
  member: string,
): void {
  const behind = /[^\n]*/y;
  behind.lastIndex = span.end;
  const isLast = /^\s*(?:(?:\/\/|#).*)?$/.test(behind.exec(text)?.[0] ?? "");
  edits.replace(span, isLast ? `// ${member}` : `/* ${member} */`);
}

/** `4: string note` */
export function describeMember({ id, type, name }: ThriftField): string {
  return `${id}: ${describeType(type)} ${name}`;
}
