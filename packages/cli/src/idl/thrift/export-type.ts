import { findValues } from "@pipit/idl/internal";
import type { ThriftStruct } from "@pipit/thrift";
import { block } from "../block.ts";
import { upperCase } from "../names.ts";
import {
  addInside,
  commentOut,
  describeMember,
  type ExportTarget,
  fieldLines,
  numbersAfter,
  separatorOf,
} from "./export-target.ts";
import type { NeededEnum, NeededStruct } from "./exported-types.ts";

/** Writes a type, or what the file's own lacks. Returns the block of a new one. */
export function exportType(target: ExportTarget, type: NeededStruct | NeededEnum): string[] {
  if (type.kind === "enum") return exportEnum(target, type);
  if (type.existing !== undefined) {
    changeStruct(target, type, type.existing);
    return [];
  }
  const isStruct = type.kind !== "union";
  const lines = fieldLines(type.members, numbersAfter([]), isStruct).map((line) => `${line},`);
  const comment = (type.doc ?? "").split("\n").map((line) => `// ${line}`.trimEnd());
  return [`${type.doc === undefined ? "" : `${comment.join("\n")}\n`}${block(`${type.kind} ${type.name}`, lines)}`];
}

function changeStruct(target: ExportTarget, type: NeededStruct, existing: ThriftStruct): void {
  const { name, members } = type;
  const added = members.filter((member) => member.existing === undefined);
  if (existing.file !== target.file.path) {
    refuseChange(
      target,
      type,
      existing,
      added.map((member) => member.name),
    );
    return;
  }
  const used = [...existing.fields.map(({ id }) => id), ...existing.removedNumbers];
  const lines = fieldLines(added, numbersAfter(used), existing.kind !== "union");
  const separator = separatorOf(target, existing.fields);
  addInside(
    target,
    existing,
    lines.map((line) => line + separator),
  );
  if (existing.kind === "union")
    noteNewMembers(
      target,
      name,
      added.map((member) => member.name),
    );
  for (const { isOptional, name: field } of added) {
    if (isOptional || existing.kind === "union") continue;
    target.notes.push(
      `${name}.${field} is new and required: from old clients it is missing, and their calls fail. Make it optional to tell`,
    );
  }
  if (target.usedByOthers.has(existing)) return;
  const kept = new Set(members.map((member) => member.existing));
  for (const field of existing.fields) {
    if (kept.has(field)) continue;
    commentOut(target, field, describeMember(field));
    target.notes.push(
      `${name}.${field.name} is gone: its number ${field.id} stays in a comment, so that nobody takes it again`,
    );
  }
}

function refuseChange(
  { problems }: ExportTarget,
  { name }: { readonly name: string },
  { file }: { readonly file: string },
  missing: readonly string[],
): void {
  if (missing.length > 0)
    problems.push(`${name} is in ${file}, which lacks ${missing.join(", ")}. Change that file first`);
}

function exportEnum(target: ExportTarget, type: NeededEnum): string[] {
  const { name, existing, choices, fallback } = type;
  if (existing === undefined) {
    // The fallback comes first, as others take 0 for what nobody has set.
    const ordered = [...choices].sort((a, b) => Number(b === fallback) - Number(a === fallback));
    return [
      block(
        `enum ${name}`,
        ordered.map((choice, number) => `${valueName(choice)} = ${number},`),
      ),
    ];
  }
  // A fallback without a value of its own is only read.
  const added = [...choices].filter((choice) => choice !== fallback && findValues(existing, choice).length === 0);
  if (existing.file !== target.file.path) {
    refuseChange(target, type, existing, added);
    return [];
  }
  const numbers = numbersAfter(
    [...existing.values.map(({ number }) => number), ...existing.removedNumbers],
    2 ** 31 - 1,
  );
  const separator = separatorOf(target, existing.values);
  const lines = added.map((choice) => `${valueName(choice)} = ${numbers.next().value}${separator}`);
  addInside(target, existing, lines);
  noteNewMembers(target, name, added);
  const kept = new Set([...choices].flatMap((choice) => findValues(existing, choice).map(({ number }) => number)));
  for (const value of existing.values) {
    if (kept.has(value.number) || target.usedByOthers.has(existing)) continue;
    commentOut(target, value, `${value.name} = ${value.number}`);
    target.notes.push(
      `${name}.${value.name} is gone: its number ${value.number} stays in a comment, so that nobody takes it again`,
    );
  }
  return [];
}

/** What a new value of an enum, or a new case of a union, means for others. */
function noteNewMembers({ notes }: ExportTarget, name: string, members: readonly string[]): void {
  for (const member of members) {
    notes.push(
      `${name}.${member} is new: old clients do not know it, and read nothing in its place, or fail. Update them first`,
    );
  }
}

/** `PAID` for `paid`. One that begins with a digit gets an underscore. */
function valueName(choice: string): string {
  return upperCase(choice).replace(/^(?=\d)/, "_");
}
