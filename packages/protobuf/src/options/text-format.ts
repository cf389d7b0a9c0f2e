/** Encodes option values, which are in the text format: https://protobuf.dev/reference/protobuf/textformat-spec/ */
import type { Output } from "../codec/wire/output.ts";
import { tagOf, Wire } from "../codec/wire/wire-type.ts";
import type { JsonField, JsonMessage, JsonTypes } from "../json/json-types.ts";
import type { ProtoMessage, ProtoOption } from "../proto/model/proto.ts";
import { joinNames } from "../proto/model/unlinked.ts";
import { parseIntegerLiteral } from "../proto/parse/literals.ts";
import { ProtoReader } from "../proto/parse/proto-reader.ts";

/**
 * Writes a custom option as an extension of `message`, such as `FieldOptions`.
 *
 * @param scope the full name of the declaration, from which the names of extensions are resolved
 * @throws if an extension is unknown, or the value does not match its type
 */
export function writeOption(
  out: Output,
  option: ProtoOption,
  message: JsonMessage,
  types: JsonTypes,
  scope: string,
): void {
  const reader = new ProtoReader({ path: "", text: textOf(option) });
  const writeField = ({ lookup }: JsonMessage): void => {
    const isExtension = reader.take("[");
    const { name } = reader.reference("a field");
    if (isExtension) reader.expect("]");
    const field = isExtension ? findExtension(lookup, name, scope) : lookup.get(name);
    if (field === undefined) return reader.fail(`unknown field ${name}`);
    reader.take(":");
    if (!reader.take("[")) writeValue(field);
    else for (; !reader.close("]"); reader.take(",")) writeValue(field);
  };
  const writeValue = ({ number, node, entry, type, delimited }: JsonField): void => {
    out.varint(tagOf(number, node?.wire ?? (delimited ? Wire.groupStart : Wire.delimited)));
    if (node !== undefined) return node.write(out, readScalar(reader, type));
    const close = reader.take("<") ? ">" : "}";
    if (close === "}") reader.expect("{");
    const start = delimited ? undefined : out.begin();
    for (; !reader.close(close); reader.takeOne([",", ";"])) writeField(entry ?? types.of(type as ProtoMessage));
    if (start === undefined) out.varint(tagOf(number, Wire.groupEnd));
    else out.end(start);
  };
  writeField(message);
}

/** Converts `(a.b).c = 1` to `[a.b] { c: 1 }`. */
function textOf({ name, value }: ProtoOption): string {
  const path = (name.match(/\(.*?\)|\w+/g) ?? []).map((part) => part.replace(/\((.*)\)/, "[$1]"));
  return `${path.join(" { ")}: ${literalOf(value)}${" }".repeat(path.length - 1)}`;
}

function literalOf(value: ProtoOption["value"]): string {
  if (typeof value === "object") return "aggregate" in value ? value.aggregate : value.identifier;
  return typeof value === "string" ? JSON.stringify(value) : String(value);
}

function findExtension(lookup: JsonMessage["lookup"], name: string, scope: string): JsonField | undefined {
  if (name.startsWith(".")) return lookup.get(`[${name.slice(1)}]`);
  const found = lookup.get(`[${joinNames(scope, name)}]`);
  return found !== undefined || scope === "" ? found : findExtension(lookup, name, scope.replace(/\.?\w+$/, ""));
}

function readScalar(reader: ProtoReader, type: JsonField["type"]): unknown {
  if (type === "string") return reader.text();
  if (type === "bytes") {
    // The parser stores a lone string as text, and has replaced any bytes that are not UTF-8.
    return reader.token.text.includes("\ufffd") ? reader.fail("unreadable bytes") : reader.bytes();
  }
  const sign = reader.take("-") ? -1 : 1;
  const { text } = reader.token;
  reader.position++;
  const integer = parseIntegerLiteral(text);
  if (type === "bool") {
    if (/^(?:[Tt]rue|t|1)$/.test(text)) return true;
    return /^(?:[Ff]alse|f|0)$/.test(text) ? false : reader.fail(`expected true or false, got ${text}`);
  }
  if (type === "float" || type === "double") return sign * (/^inf/i.test(text) ? Infinity : Number(integer ?? text));
  if (integer !== undefined) return typeof type === "object" ? sign * Number(integer) : BigInt(sign) * integer;
  if (typeof type !== "object" || type.kind !== "enum") return reader.fail(`expected an integer, got ${text}`);
  return type.values.find(({ name }) => name === text)?.number ?? reader.fail(`unknown enum value ${text}`);
}
