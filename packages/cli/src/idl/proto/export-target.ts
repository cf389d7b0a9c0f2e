import type { ProtoFile, ProtoRange, ProtoType } from "@pipit/protobuf";
import { maxFieldNumber } from "@pipit/protobuf/internal";
import type { Draft } from "../export.ts";
import type { Numbered } from "../names.ts";

/** The state of an export to a `.proto` file. */
export interface ExportTarget extends Draft {
  readonly file: ProtoFile;
  /** The types used by methods that are in the `.proto` but not in the contracts. Export removes nothing from them. */
  readonly usedByOthers: ReadonlySet<ProtoType>;
  /** The types in the requests of the `.proto` before the export. Old clients send no other types. */
  readonly sentByClients: ReadonlySet<ProtoType>;
  /** The fully qualified names declared in the `.proto` file. New enum values must not collide with them. */
  readonly declared: Set<string>;
  /** New declarations to append to the file. */
  readonly blocks: string[];
}

/**
 * Yields field numbers above all used and reserved numbers.
 *
 * @param reserved includes the extension ranges
 * @throws Error if no number is left
 */
export function* freeNumbers(used: readonly Numbered[], reserved: readonly ProtoRange[]): Generator<number, never> {
  // `reserved 1000 to max` leaves the lower numbers available.
  const open = reserved.filter(({ last }) => last >= maxFieldNumber).map(({ first }) => first);
  const closed = reserved.filter(({ last }) => last < maxFieldNumber).map(({ last }) => last);
  const end = Math.min(maxFieldNumber + 1, ...open);
  for (let next = Math.max(0, ...used.map(({ number }) => number), ...closed) + 1; ; next++) {
    // The Protobuf implementation reserves 19000 to 19999.
    if (next >= 19_000 && next < 20_000) next = 20_000;
    if (next >= end) throw new Error(`No field number is left: all numbers from ${end} up are reserved`);
    yield next;
  }
}

/** Warns that a field or enum value is removed, and returns the `reserved` statements for its number and name. */
export function reserve({ file, notes }: ExportTarget, owner: string, { name, number }: Numbered): string {
  notes.push(`${owner}.${name} was removed: its number ${number} is reserved`);
  return `reserved ${number}; reserved ${file.syntax.startsWith("proto") ? JSON.stringify(name) : name};`;
}

/** The error for the field or enum value at `path`, whose name in the file would be the reserved `name`. */
export function reservedNameProblem(path: string, name: string, kind: "field" | "value"): string {
  return (
    `${path}: the name ${name} is reserved for a removed ${kind}. ` +
    "To undo the removal, restore the file from git and export again. Otherwise choose another name"
  );
}
