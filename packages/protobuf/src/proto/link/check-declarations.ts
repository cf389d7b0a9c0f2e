/** Rejects declarations that would make the encoding ambiguous, as protoc does. */
import { failAt, lastPart, type Source } from "@pipit/formats/internal";
import { identifierOf } from "../model/options.ts";
import type { ProtoDeclaration, ProtoEnum, ProtoFile, ProtoMessage, ProtoRange } from "../model/proto.ts";

/** A field of a message, or a value of an enum. */
interface Numbered extends ProtoDeclaration {
  readonly name: string;
  readonly number: number;
}

/** Validates a message. @throws SyntaxError for duplicate or reserved fields, JSON name clashes, overlapping ranges */
export function checkMessage(source: Source, message: ProtoMessage, syntax: ProtoFile["syntax"]): void {
  const { fields, oneofs, reserved, extensionRanges, name: owner, span: whole } = message;
  checkNumbers(source, fields, "field");
  checkReserved(source, message, fields);
  checkRanges(source, whole.start, [...reserved.numbers, ...extensionRanges]);
  if (syntax === "proto3" && extensionRanges.length > 0) failAt(source, whole.start, "proto3 has no extension ranges");
  const isLegacy = identifierOf(message.options, "deprecated_legacy_json_field_conflicts") === "true";
  const jsonNames = new Map<string, string>();
  for (const { name, number, span, jsonName } of fields) {
    const isExtension = extensionRanges.some(({ first, last }) => first <= number && number <= last);
    if (isExtension) failAt(source, span.start, `${name} = ${number}: this number is in an extension range`);
    const other = jsonNames.get(jsonName);
    if (other !== undefined && syntax !== "proto2" && !isLegacy) {
      failAt(source, span.start, `${name} and ${other} of ${owner} have the same JSON name ${jsonName}`);
    }
    jsonNames.set(jsonName, name);
  }
  for (const { name, fields: cases, span } of oneofs) {
    if (cases.length === 0) failAt(source, span.start, `the oneof ${name} has no field`);
  }
}

/** Validates an enum. @throws SyntaxError if empty, open without 0 first, or with duplicate or reserved values */
export function checkEnum(source: Source, type: ProtoEnum): void {
  const { values, reserved, options, name: owner, span: whole } = type;
  const [zero] = values;
  if (zero === undefined) failAt(source, whole.start, `${owner} has no value`);
  if (!type.closed && zero.number !== 0) {
    failAt(source, zero.span.start, `the first value of ${owner} must be 0, the default for an absent field`);
  }
  const isAliased = identifierOf(options, "allow_alias") === "true";
  if (!isAliased) checkNumbers(source, values, "value", ". If that is intended, add option allow_alias = true;");
  else if (new Set(values.map(({ number }) => number)).size === values.length) {
    failAt(source, whole.start, `${owner} sets allow_alias, but no two values share a number: remove the option`);
  }
  if (identifierOf(options, "deprecated_legacy_json_field_conflicts") !== "true") checkShortNames(source, type);
  checkReserved(source, type, values);
  checkRanges(source, whole.start, reserved.numbers);
}

/** Rejects `KIND_A` beside `A` in the enum `Kind`: they collide in languages that strip the enum's prefix. */
function checkShortNames(source: Source, { name: owner, values }: ProtoEnum): void {
  const prefix = new RegExp(`^_*${lastPart(owner).replaceAll("_", "").split("").join("_*")}_*(?=[^_])`, "i");
  const known = new Map<string, ProtoEnum["values"][number]>();
  for (const value of values) {
    const words = value.name.replace(prefix, "").toLowerCase().split(/_+/);
    const key = words.filter((word) => word !== "").join(" ");
    const other = known.get(key);
    if (other !== undefined && other.number !== value.number) {
      failAt(
        source,
        value.span.start,
        `${value.name} conflicts with ${other.name} once the enum's name prefix is removed`,
      );
    }
    known.set(key, value);
  }
}

function checkNumbers(source: Source, members: readonly Numbered[], what: string, hint = ""): void {
  const names = new Map<number, string>();
  for (const { name, number, span } of members) {
    const other = names.get(number);
    if (other !== undefined)
      failAt(source, span.start, `${name} = ${number}: this number is already used by ${what} ${other}${hint}`);
    names.set(number, name);
  }
}

function checkReserved(
  source: Source,
  { reserved, span: whole }: ProtoMessage | ProtoEnum,
  members: readonly Numbered[],
): void {
  const names = new Set<string>();
  for (const name of reserved.names) {
    if (names.has(name)) failAt(source, whole.start, `the name ${name} is reserved twice`);
    names.add(name);
  }
  for (const { name, number, span } of members) {
    if (names.has(name)) failAt(source, span.start, `the name ${name} is reserved`);
    if (reserved.numbers.some(({ first, last }) => first <= number && number <= last)) {
      failAt(source, span.start, `${name} = ${number}: this number is reserved`);
    }
  }
}

/** Rejects overlapping reserved and extension ranges. */
function checkRanges(source: Source, at: number, ranges: readonly ProtoRange[]): void {
  const sorted = ranges.toSorted((a, b) => a.first - b.first);
  for (const [i, { first, last }] of sorted.entries()) {
    const next = sorted[i + 1];
    if (next !== undefined && next.first <= last) {
      failAt(source, at, `${next.first} to ${next.last} overlaps ${first} to ${last}, which is already reserved`);
    }
  }
}
