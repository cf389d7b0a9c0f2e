/** Encodes and decodes rows of many fields until V8 has optimized the code, and prints how far the process grew, in MiB. */
import assert from "node:assert/strict";
import { array, record, string, struct } from "pipit";
import { parseProto, protobuf } from "pipit/protobuf";
import { parseThrift, thriftCodec } from "pipit/thrift";
import { peakResidentBytes } from "../../../../tooling/peak-memory.ts";

const fieldTypes = {
  string: { codec: string, proto: "string", thrift: "string", value: "text" },
  map: { codec: record(string), proto: "map<string, string>", thrift: "map<string, string>", value: { key: "text" } },
};

const [format, partCount, fieldCount, type] = process.argv.slice(2) as [
  string,
  string,
  string,
  keyof typeof fieldTypes,
];
const field = fieldTypes[type];
const namesOf = (count: string): string[] => Array.from({ length: Number(count) }, (_, i) => `f${i}`);
const [parts, fields] = [namesOf(partCount), namesOf(fieldCount)];
const objectOf = <T>(names: string[], create: () => T): Record<string, T> =>
  Object.fromEntries(names.map((name) => [name, create()]));

const Table = struct({ rows: array(struct(objectOf(parts, () => struct(objectOf(fields, () => field.codec))))) });
const protoOf = (type: string, names: string[]): string =>
  names.map((name, i) => `${type} ${name} = ${i + 1};`).join(" ");
const thriftOf = (type: string, names: string[]): string =>
  names.map((name, i) => `${i + 1}: required ${type} ${name}`).join(", ");
const proto = `syntax = "proto3"; message Part { ${protoOf(field.proto, fields)} } message Row { ${protoOf("Part", parts)} }
  message Table { repeated Row rows = 1; }`;
const thrift = `struct Part { ${thriftOf(field.thrift, fields)} } struct Row { ${thriftOf("Part", parts)} }
  struct Table { 1: required list<Row> rows }`;
const codecs: Record<string, () => { encode(value: typeof table): Uint8Array; decode(bytes: Uint8Array): unknown }> = {
  native: () => Table,
  Protobuf: () => protobuf(Table, parseProto(proto), "Table"),
  Thrift: () => thriftCodec(Table, parseThrift(thrift), "Table"),
};

const table = { rows: Array.from({ length: 50 }, () => objectOf(parts, () => objectOf(fields, () => field.value))) };
const codec = codecs[format]?.();
assert.ok(codec);
const before = peakResidentBytes();
for (let i = 0; i < 200; i++) codec.decode(codec.encode(table));
assert.deepEqual(codec.decode(codec.encode(table)), table);
console.log((peakResidentBytes() - before) / 2 ** 20);
