import { type Draft, failAt } from "@pipit/formats/internal";
import { parseFieldOptions, parseOptionStatement, parseReserved, type ReservedDraft } from "./parse-options.ts";
import { isEnumJsonOption } from "../model/options.ts";
import type { ProtoEnum, ProtoEnumValue, ProtoFile, ProtoOption, ProtoRange } from "../model/proto.ts";
import { ProtoReader } from "./proto-reader.ts";
import { joinNames, type Scope, type Unlinked } from "../model/unlinked.ts";

/** The valid numbers of enum values. */
const enumNumbers: ProtoRange = { first: -(2 ** 31), last: 2 ** 31 - 1 };

/** Parses an enum after the keyword `enum`. `first` is the index of the declaration's first token. */
export function parseEnum(
  reader: ProtoReader,
  first: number,
  scope: Scope,
  unlinked: Unlinked,
  syntax: ProtoFile["syntax"],
): ProtoEnum {
  const name = joinNames(scope.name, reader.name("a name for the enum"));
  const values: ProtoEnumValue[] = [];
  const options: ProtoOption[] = [];
  const reserved: ReservedDraft = { numbers: [], names: [] };
  const headerEnd = reader.open();
  while (!reader.close()) {
    const isValue = reader.tokenAt(1).text === "=";
    if (!isValue && reader.token.text === "option") options.push(parseOptionStatement(reader));
    else if (!isValue && reader.token.text === "reserved") parseReserved(reader, enumNumbers, syntax, reserved);
    else values.push(parseValue(reader));
  }
  const type: Draft<ProtoEnum> = {
    kind: "enum",
    name,
    file: reader.source.path,
    values,
    closed: false,
    reserved,
    ...reader.declaration(first, headerEnd, options),
  };
  unlinked.enums.push({ type, scope });
  return type;
}

function parseValue(reader: ProtoReader): ProtoEnumValue {
  const first = reader.position;
  const name = reader.name("a value, such as ACTIVE = 1;");
  if (!reader.take("=")) reader.fail(`value ${name} needs a number, such as ${name} = 1;`);
  const numberAt = reader.token.start;
  const number = reader.integer("a number for the value");
  if (number < enumNumbers.first || number > enumNumbers.last) {
    failAt(reader.source, numberAt, `value ${name} cannot have the number ${number}: it does not fit in 32 bits`);
  }
  const options = parseFieldOptions(reader);
  reader.endStatement();
  return { name, jsonName: jsonStringOf(options) ?? name, number, ...reader.declaration(first, reader.end, options) };
}

/** Reads either form of the option: `(pb.enumvalue.json).string = "paid"` or `(pb.enumvalue.json) = { string: "paid" }`. */
function jsonStringOf(options: readonly ProtoOption[]): string | undefined {
  const value = options.findLast(isEnumJsonOption)?.value;
  if (typeof value === "string") return value;
  if (typeof value !== "object" || !("aggregate" in value)) return undefined;
  const reader = new ProtoReader({ path: "", text: value.aggregate });
  return reader.take("{") && reader.take("string") && reader.take(":") ? reader.text() : undefined;
}
