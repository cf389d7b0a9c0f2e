import { decodeText, failAt, type Source } from "@pipit/formats/internal";
import { asIdentifier, optionOf } from "../model/options.ts";
import type { ProtoField, ProtoOption, ProtoScalar } from "../model/proto.ts";
import type { UnlinkedField } from "../model/unlinked.ts";

/** Converts `[default = …]` to the field's type. @throws SyntaxError if the value is invalid for the type */
export function defaultOf(source: Source, { field, defaultBytes }: UnlinkedField): ProtoField["default"] {
  const value = optionOf(field.options, "default");
  if (value === undefined) return undefined;
  const reject = (message: string): never => failAt(source, field.span.start, `${field.name} ${message}`);
  if (field.cardinality !== "one" || (typeof field.type === "object" && field.type.kind === "message")) {
    return reject("cannot have a default: only singular scalar and enum fields can");
  }
  if (field.presence === "implicit")
    return reject("cannot have a default: without `optional`, an absent field is zero");
  if (typeof field.type === "object") {
    const word = asIdentifier(value);
    const found = field.type.values.find(({ name }) => name === word);
    return found?.number ?? reject(`has a default that is not a value of ${field.type.name}`);
  }
  const converted = convert(field.type, value, defaultBytes);
  return converted ?? reject(`has a default that is not a valid ${field.type}`);
}

function convert(type: ProtoScalar, value: ProtoOption["value"], bytes: Uint8Array | undefined): ProtoField["default"] {
  if (type === "string") return bytes && decodeText(bytes);
  if (type === "bytes") return bytes;
  const word = asIdentifier(value);
  if (type === "bool") return word === "true" ? true : word === "false" ? false : undefined;
  if (type === "double" || type === "float") return word === undefined ? number(value) : notFinite[word.toLowerCase()];
  if (typeof value !== "bigint") return undefined;
  const bits = type.endsWith("64") ? 64 : 32;
  const wrapped = /^u|^fixed/.test(type) ? BigInt.asUintN(bits, value) : BigInt.asIntN(bits, value);
  if (wrapped !== value) return undefined;
  return bits === 64 ? value : Number(value);
}

const notFinite: Readonly<Record<string, number>> = {
  inf: Number.POSITIVE_INFINITY,
  "-inf": Number.NEGATIVE_INFINITY,
  nan: Number.NaN,
  "-nan": Number.NaN,
};

function number(value: ProtoOption["value"]): number | undefined {
  return typeof value === "number" || typeof value === "bigint" ? Number(value) : undefined;
}
