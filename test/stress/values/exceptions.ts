import { isDeepStrictEqual } from "node:util";
import { type Difference, refused } from "./differences.ts";
import { fileDefaults } from "./handwritten.ts";
import { choices, type Field, isExported, type Scenario, type Type } from "./model.ts";

export interface Exception {
  readonly difference: string;
  /** Why the format cannot avoid the difference. */
  readonly reason: string;
  readonly admits: (difference: Difference, scenario: Scenario) => boolean;
  /** A scenario that needs the exception. */
  readonly example: Scenario;
}

const text: Type = { kind: "string" };

/** The known cases in which a value arrives otherwise than over the native protocol. */
export const exceptions: readonly Exception[] = [
  {
    difference: "a struct's empty list or map arrives as absent or null",
    reason:
      "A repeated field or a map without items has no bytes, like an absent one. The export therefore wraps a new one " +
      "that may be absent, but it cannot change a deployed field. " +
      "The contract's author chose a field that may be absent for that file, and a refusal would fail each empty result.",
    admits: ({ field, expected, got }, scenario) =>
      scenario.library === "struct" &&
      "of" in field.type &&
      lacksPresence(field, scenario) &&
      isZero(expected, field.type) &&
      got === (field.presence === "nullable" ? null : undefined),
    example: exampleOf({ library: "struct" }, { type: { kind: "list", of: text }, presence: "optional" }, []),
  },
  {
    difference: "a validator's reply has a zero in place of an absent field or null",
    reason:
      "A field without presence has no encoding for either, so every reader of that file gets zero. A server refuses " +
      "such a request at its start, but a reply's reader may be the client of somebody else's file. " +
      "Such clients and replies must keep working.",
    admits: ({ field, sent, got }, scenario) =>
      isValidatedReply(scenario) &&
      (mayBeAbsent(field) || (field.presence === "default" && sent === null)) &&
      lacksPresence(field, scenario) &&
      isUnset(sent) &&
      isZero(got, field.type),
    example: exampleOf({}, { type: text, presence: "optional" }, undefined),
  },
  {
    difference: "a validator's reply lacks a field that is null",
    reason:
      "A field of Thrift or Protobuf is either set or not, and so has no third state for null. Only the export's " +
      "wrapper has one. A request with such a null is refused, because it would clear nothing. " +
      "A reply, such as a row with NULL columns, must keep working.",
    admits: ({ field, sent, got }, scenario) =>
      isValidatedReply(scenario) &&
      field.presence === "nullish" &&
      !isWrapped(field, scenario) &&
      sent === null &&
      got === undefined,
    example: exampleOf({ protocol: "thrift" }, { type: text, presence: "nullish", declaration: "optional" }, null),
  },
  {
    difference: "null in a validator's optional field counts as absent, where the native protocol refuses it",
    reason:
      "These formats have no null, and their libraries take it for a field that is not set. So the validator, which " +
      "judges the message as it is encoded, sees an absent field. " +
      "Callers that send such a null must keep working, also after .optional() has become .default(), which a server " +
      "demands for a field without presence.",
    admits: ({ field, sent, expected, got }, { library }) =>
      library === "zod" &&
      (field.presence === "optional" || field.presence === "default") &&
      sent === null &&
      expected === refused &&
      isDeepStrictEqual(got, field.default),
    example: exampleOf({ part: "request" }, { type: text, presence: "optional", declaration: "optional" }, null),
  },
  {
    difference: "an absent field arrives as the file's default",
    reason:
      "In Thrift and proto2, a field's default is the meaning of its absence, for the peers of every language. A server " +
      "refuses at its start a request whose optional field would get it. " +
      "Elsewhere the file's author chose that meaning, and clients and replies that rely on it must keep working.",
    admits: ({ field, sent, got }, scenario) =>
      field.declaration === "default" &&
      !isExported(scenario) &&
      (field.presence === "required" || field.presence === "nullable" || isValidatedReply(scenario)) &&
      isUnset(sent) &&
      JSON.stringify(got) === fileDefaults[field.type.kind],
    example: exampleOf({ protocol: "thrift" }, { type: text, presence: "optional", declaration: "default" }, undefined),
  },
  {
    difference: "a validator's number is rounded to a float",
    reason:
      "A float has 24 significant bits, and a validator has no type for that, so refusing would fail nearly every " +
      "fraction. A struct must declare f32, which the native protocol rounds too. " +
      "The file's author chose float, and with it the rounding.",
    admits: ({ field, expected, got }, scenario) =>
      scenario.library === "zod" &&
      field.declaration === "narrow" &&
      !isExported(scenario) &&
      typeof expected === "number" &&
      got === Math.fround(expected),
    example: exampleOf({}, { type: { kind: "float" }, presence: "required", declaration: "narrow" }, 0.1),
  },
];

export function exceptionFor(difference: Difference, scenario: Scenario): Exception | undefined {
  return exceptions.find(({ admits }) => admits(difference, scenario));
}

/** A scenario that sends `value` in the only field of a message. Default: a Zod reply over a handwritten `.proto`. */
function exampleOf(setup: Partial<Scenario>, field: Omit<Field, "name">, value: unknown): Scenario {
  const message = { fields: [{ name: "first", ...field }], values: [{ first: value }] };
  return { library: "zod", protocol: "grpc", file: "handwritten", part: "reply", ...setup, ...message };
}

function isValidatedReply({ library, part }: Scenario): boolean {
  return library === "zod" && part === "reply";
}

function isUnset(value: unknown): boolean {
  return value === undefined || value === null;
}

function mayBeAbsent({ presence }: Field): boolean {
  return presence === "optional" || presence === "nullish" || presence === "nullable";
}

function isZero(value: unknown, type: Type): boolean {
  if (type.kind === "object") return false;
  const zeros = { bool: false, int: 0, float: 0, string: "", enum: choices[0], list: [], record: {} };
  return isDeepStrictEqual(value, zeros[type.kind]);
}

/** Whether the file has no bytes for the field's zero. */
function lacksPresence({ type, presence, declaration, earlier }: Field, scenario: Scenario): boolean {
  if (scenario.protocol === "thrift") return false;
  if (isExported(scenario)) {
    const exported = earlier ?? presence;
    return "of" in type && (exported === "required" || (scenario.library === "struct" && exported === "default"));
  }
  if ("of" in type) return declaration !== "wrapper";
  if (scenario.file === "proto2" || declaration === "optional" || declaration === "oneof") return false;
  return declaration !== "wrapper" || type.kind === "enum";
}

/** Whether the export has given a `nullish` field its wrapper, and the file still says so. */
function isWrapped({ earlier = "nullish" }: Field, { file }: Scenario): boolean {
  return (file === "exported" || file === "exported again") && (earlier === "nullish" || earlier === "missing");
}
