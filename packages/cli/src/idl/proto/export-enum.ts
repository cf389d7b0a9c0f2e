import { lastPart, nameKey } from "@pipit/formats/internal";
import type { ProtoEnum } from "@pipit/protobuf";
import { block, rejectImportedChange } from "../export.ts";
import { upperCase } from "../names.ts";
import { enumChanges, type NeededEnum } from "../type-collector.ts";
import { clashingChoices } from "./enum-names.ts";
import { type ExportTarget, freeNumbers, reserve, reservedNameProblem } from "./export-target.ts";

/** Declares a new enum, or updates an existing enum: adds the missing values, and reserves the removed values. */
export function exportEnum(target: ExportTarget, type: NeededEnum<ProtoEnum>): void {
  const { name, existing, choices, numbers: given, fallback } = type;
  const prefix = `${upperCase(lastPart(name))}_`;
  if (existing === undefined) {
    noteClashes(target, type, [...choices]);
    const isZero = (choice: string): boolean =>
      given.size > 0 ? given.get(choice) === 0 : nameKey(choice) === "unspecified";
    const zero = fallback ?? [...choices].find(isZero) ?? "unspecified";
    const lines = [...new Set([zero, ...choices])].map(
      (choice, i) => `${prefix}${upperCase(choice)} = ${given.get(choice) ?? i};`,
    );
    if (new Set(given.values()).size < given.size) lines.unshift("option allow_alias = true;");
    target.blocks.push(block(`enum ${name}`, lines));
    return;
  }
  const { added, removed } = enumChanges(type, existing);
  if (existing.file !== target.file.path) return rejectImportedChange(target, name, existing.file, added);
  noteClashes(target, type, added);
  const numbers = freeNumbers(existing.values, existing.reserved.numbers);
  const isPrefixed = existing.values.every((value) => value.name.startsWith(prefix));
  const scope = existing.name.slice(0, existing.name.lastIndexOf(".") + 1);
  const lines = added.map((choice) => {
    const bare = upperCase(choice);
    // Enum values belong to the scope around their enum, so they can collide with the values of another enum.
    const value = isPrefixed || target.declared.has(scope + bare) ? prefix + bare : bare;
    if (existing.reserved.names.includes(value))
      target.problems.push(reservedNameProblem(`${name}.${choice}`, value, "value"));
    target.declared.add(scope + value);
    return `${value} = ${given.get(choice) ?? numbers.next().value};`;
  });
  target.edits.addInside(existing.span, lines);
  if (target.usedByOthers.has(existing)) return;
  // Value 0 is the default of an absent field, so it is never removed.
  for (const value of removed) if (value.number !== 0) target.edits.replace(value.span, reserve(target, name, value));
}

/** Only warns, because Pipit itself can use the file. */
function noteClashes({ notes }: ExportTarget, type: NeededEnum<ProtoEnum>, added: readonly string[]): void {
  for (const choices of clashingChoices(added)) {
    // protoc allows the clash among aliases, which share a number.
    if (new Set(choices.map((choice) => type.numbers.get(choice) ?? choice)).size === 1) continue;
    const list = choices.map((choice) => JSON.stringify(choice)).join(" and ");
    notes.push(
      `${type.name}: protoc takes ${list} for the same name, and may reject the file. Rename a value, or use a string field`,
    );
  }
}
