import { findValues, lastPart, nameKey } from "@pipit/idl/internal";
import { type ExportTarget, Numbers, reserve } from "./export-target.ts";
import { block } from "../block.ts";
import type { NeededEnum } from "./exported-types.ts";
import { upperCase } from "../names.ts";

/** Writes an enum, or the values that the file's own lacks. */
export function exportEnum(target: ExportTarget, { name, existing, choices, fallback }: NeededEnum): void {
  const prefix = `${upperCase(lastPart(name))}_`;
  if (existing === undefined) {
    const zero = fallback ?? [...choices].find((choice) => nameKey(choice) === "unspecified") ?? "unspecified";
    const others = [...choices].filter((choice) => choice !== zero);
    const lines = [zero, ...others].map((choice, number) => `${prefix}${upperCase(choice)} = ${number};`);
    target.blocks.push(block(`enum ${name}`, lines));
    return;
  }
  const kept = new Set([...choices].flatMap((choice) => findValues(existing, choice).map(({ number }) => number)));
  // A fallback without a value of its own is only read.
  const added = [...choices].filter((choice) => choice !== fallback && findValues(existing, choice).length === 0);
  if (existing.file !== target.file.path) {
    if (added.length === 0) return;
    target.problems.push(`${name} is in ${existing.file}, which lacks ${added.join(", ")}. Change that file first`);
    return;
  }
  const used = existing.values.map(({ number }) => number);
  const numbers = new Numbers(used, existing.reserved.numbers);
  const isPrefixed = existing.values.every((value) => value.name.startsWith(prefix));
  const scope = existing.name.slice(0, existing.name.lastIndexOf(".") + 1);
  const lines = added.map((choice) => {
    const bare = upperCase(choice);
    // Values are names beside their enum, where another one may have this value, too.
    const value = isPrefixed || target.names.has(scope + bare) ? prefix + bare : bare;
    target.names.add(scope + value);
    return `${value} = ${numbers.next()};`;
  });
  if (lines.length > 0) target.edits.addInside(existing.span, lines);
  for (const value of existing.values) {
    // What an absent field means stays, and so does another name for a number that is used.
    if (value.number === 0 || kept.has(value.number) || target.usedByOthers.has(existing)) continue;
    target.edits.replace(value.span, reserve(target, value.number, value.name));
    target.notes.push(`${name}.${value.name} is gone: its number ${value.number} is reserved`);
  }
}
