import type { ProtoField, ProtoMessage } from "@pipit/protobuf";
import { type ExportTarget, Numbers, reserve } from "./export-target.ts";
import { block } from "../block.ts";
import type { NeededField, NeededMember, NeededMessage, NeededOneof } from "./exported-types.ts";
import { snakeCase } from "../names.ts";

/** Writes a message, or the fields that the file's own lacks. Fields that the contracts have no more are reserved. */
export function exportMessage(target: ExportTarget, message: NeededMessage): void {
  const { name, existing, members, doc } = message;
  if (existing === undefined) {
    const numbers = new Numbers([], []);
    const lines = members.flatMap((member) => memberLines(target, member, numbers, message));
    const comment = (doc ?? "").split("\n").map((line) => `// ${line}`.trimEnd());
    target.blocks.push(`${doc === undefined ? "" : `${comment.join("\n")}\n`}${block(`message ${name}`, lines)}`);
  } else if (existing.file === target.file.path) changeMessage(target, message, existing);
  else {
    const oneofs = members.filter((member) => member.kind === "oneof" && member.existing !== undefined);
    const missing = [...members, ...oneofs.flatMap((oneof) => (oneof as NeededOneof).cases)].filter(isNew);
    if (missing.length === 0) return;
    const names = missing.map((one) => one.name).join(", ");
    target.problems.push(`${name} is in ${existing.file}, which lacks ${names}. Change that file first`);
  }
}

function isNew({ existing }: { readonly existing: unknown }): boolean {
  return existing === undefined;
}

function changeMessage(target: ExportTarget, message: NeededMessage, existing: ProtoMessage): void {
  const used = existing.fields.map(({ number }) => number);
  const numbers = new Numbers(used, [...existing.reserved.numbers, ...existing.extensionRanges]);
  const lines: string[] = [];
  const kept = new Set(message.members.flatMap(existingFields));
  // Names that are reserved now are so for the new fields, too.
  const gone = target.usedByOthers.has(existing) ? [] : existing.fields.filter((field) => !kept.has(field));
  for (const { name } of gone) message.reservedNames.add(name);
  for (const member of message.members) {
    if (member.existing === undefined) {
      lines.push(...memberLines(target, member, numbers, message));
      if (member.kind === "field") noteNewField(target, member, message);
    } else if (member.kind === "field") {
      tellNull(target, member, member.existing);
    } else {
      const added = member.cases.filter(isNew);
      const cases = added.map((one) => `${one.type} ${fieldName(target, one.name, message)} = ${numbers.next()};`);
      if (cases.length > 0) target.edits.addInside(member.existing.span, cases);
    }
  }
  lines.push(...removeFields(target, message, existing, gone));
  if (lines.length > 0) target.edits.addInside(existing.span, lines);
}

/** The fields of the file that a member has. */
function existingFields(member: NeededMember): readonly ProtoField[] {
  const members = member.kind === "field" ? [member] : member.cases;
  return members.flatMap(({ existing }) => existing ?? []);
}

function memberLines(target: ExportTarget, member: NeededMember, numbers: Numbers, message: NeededMessage): string[] {
  const name = fieldName(target, member.name, message);
  if (member.kind === "field") {
    const { label, option } = presenceOf(target, member);
    return [`${label}${member.type} ${name} = ${numbers.next()}${option};`];
  }
  const cases = member.cases.map((one) => {
    return { type: one.type, name: fieldName(target, one.name, message) };
  });
  // A oneof cannot be called like one of its fields.
  const oneof = cases.some((one) => one.name === name) ? `${name}_` : name;
  return [`oneof ${oneof} {`, ...cases.map((one) => `  ${one.type} ${one.name} = ${numbers.next()};`), "}"];
}

function fieldName({ problems }: ExportTarget, name: string, { name: owner, reservedNames }: NeededMessage): string {
  const field = snakeCase(name);
  if (reservedNames.has(field)) {
    problems.push(`${owner}.${name}: the name ${field} is reserved, as an earlier field had it. Choose another`);
  }
  return field;
}

/** How a field says whether its absence can be told. */
function presenceOf({ file }: ExportTarget, field: NeededField): { readonly label: string; readonly option: string } {
  const isTold = field.absent !== "refused";
  if (file.syntax === "proto2") return { label: field.isSingle ? "optional " : "", option: "" };
  if (file.syntax === "proto3") return { label: field.isPlain && isTold ? "optional " : "", option: "" };
  const isImplicit = file.options.some(({ name, value }) => {
    return (
      name === "features.field_presence" &&
      typeof value === "object" &&
      "identifier" in value &&
      value.identifier === "IMPLICIT"
    );
  });
  if (!field.isPlain || isImplicit !== isTold) return { label: "", option: "" };
  return { label: "", option: ` [features.field_presence = ${isTold ? "EXPLICIT" : "IMPLICIT"}]` };
}

function noteNewField({ file, notes }: ExportTarget, field: NeededField, { name }: NeededMessage): void {
  if (field.absent !== "refused" || !field.isSingle) return;
  const isZero = field.isPlain && file.syntax !== "proto2";
  const arrives = isZero ? "it arrives as its zero value" : "it is missing, and their calls fail";
  notes.push(`${name}.${field.name} is new and required: from old clients ${arrives}. Make it optional to tell`);
}

/** Writes `optional` before a field that can be null, as null would arrive as zero without it. */
function tellNull({ file, edits }: ExportTarget, { absent }: NeededField, existing: ProtoField): void {
  const isUntold = existing.cardinality === "one" && existing.presence === "implicit";
  if (absent === "null" && isUntold && file.syntax === "proto3") edits.insert(existing.span.start, "optional ");
}

/** Reserves what the contracts have no more. Returns the statements that cannot stand where the fields were. */
function removeFields(
  target: ExportTarget,
  { name }: NeededMessage,
  { oneofs }: ProtoMessage,
  gone: readonly ProtoField[],
): string[] {
  const lines: string[] = [];
  for (const field of gone) {
    const statement = reserve(target, field.number, field.name);
    target.notes.push(`${name}.${field.name} is gone: its number ${field.number} is reserved`);
    if (field.oneof === undefined) target.edits.replace(field.span, statement);
    else {
      lines.push(statement);
      // A oneof without fields would be an error, so it goes with the last one.
      const oneof = oneofs.find((one) => one.name === field.oneof && one.fields.every((other) => gone.includes(other)));
      target.edits.replace(oneof?.span ?? field.span, "");
    }
  }
  return lines;
}
