import type { FieldSchema, Schema } from "@pipit/codec";
import type { MemberBase, TypedArrayName } from "@pipit/codec/internal";
import { findByName, nameKey, typedArrayItems } from "@pipit/idl/internal";
import type { ProtoField, ProtoMessage, ProtoOneof, ProtoScalar } from "../proto/model/proto.ts";
import { defaultMaker } from "./default-maker.ts";
import { matchScalar } from "./match-scalar.ts";
import { describeField, type Matching, misfit } from "./matching.ts";
import type { FieldPlan, ListPlan, MapPlan, MemberPlan, OneofPlan, ScalarPlan, ValuePlan } from "./plan.ts";

/** Matches a field of a struct with a field of the `.proto` that is in no oneof. */
export function matchField(matching: Matching, given: FieldSchema, field: ProtoField, path: string): MemberPlan {
  const { absent, of } = absence(matching, given, path);
  const base: MemberBase = { name: given.name, absent, makeDefault: matching.defaults.get(given) };
  if (field.cardinality === "map") return matchMap(matching, base, of, field, path);
  if (field.cardinality === "repeated") return matchList(matching, base, of, field, path);
  const { number, presence, delimited } = field;
  if (absent === "null" && presence === "implicit") {
    const hint = `write "optional" before it in the .proto, or use optional(…) in the contract`;
    matching.misfits.add(path, `${field.name} cannot tell null from a zero or empty value: ${hint}`);
  }
  const value = matchType(matching, of, field, path);
  const makeDefault = base.makeDefault ?? (absent === "refused" ? defaultMaker(field, value) : undefined);
  return { ...base, kind: "field", number, value, presence, delimited, makeDefault } satisfies FieldPlan;
}

/** Matches the type of a field's values. */
function matchType(matching: Matching, schema: Schema, field: ProtoField, path: string): ValuePlan {
  return withUtf8(field, matching.match(matching, schema, field.type, path));
}

function withUtf8({ validatesUtf8 }: ProtoField, plan: ValuePlan): ValuePlan {
  const isText = plan.kind === "scalar" && plan.wire === "string";
  return isText && !validatesUtf8 ? { ...plan, isLenient: true } : plan;
}

/** What a field of the contract is without `optional` and `nullable`. */
function absence(
  matching: Matching,
  { of, optional }: FieldSchema,
  path: string,
): { absent: MemberBase["absent"]; of: Schema } {
  if (typeof of === "string" || of.type !== "nullable") {
    return { absent: optional === true ? "undefined" : "refused", of };
  }
  if (optional === true) {
    matching.misfits.add(path, "Protobuf cannot tell null from absent: use one of optional and nullable");
  }
  return { absent: "null", of: of.of };
}

function matchMap(matching: Matching, base: MemberBase, of: Schema, field: ProtoField, path: string): MapPlan {
  const { number } = field;
  const mapKey = field.mapKey as ProtoScalar;
  const isMap = typeof of === "object" && of.type === "map";
  const isRecord = typeof of === "object" && of.type === "record";
  const container = isMap ? "map" : "record";
  if (!isMap && !(isRecord && mapKey === "string")) {
    const hint = isRecord ? "Use map(…), as the keys are no text" : "";
    const value = misfit(matching, path, of, describeField(field), hint);
    return { ...base, kind: "map", number, key: text, value, container };
  }
  const key = withUtf8(field, isMap ? matchScalar(matching, of.key, mapKey, `${path} (key)`) : text);
  const value = matchType(matching, of.of, field, `${path}[]`);
  return { ...base, kind: "map", number, key: key as ScalarPlan, value, container };
}

const text: ScalarPlan = { kind: "scalar", wire: "string", type: "string" };

function matchList(matching: Matching, base: MemberBase, of: Schema, field: ProtoField, path: string): ListPlan {
  const { number, type, packed, delimited } = field;
  const plan = (container: ListPlan["container"], value: ValuePlan): ListPlan => {
    return { ...base, kind: "list", number, value, packed, delimited, container };
  };
  if (typeof of === "object") {
    if (of.type === "array" || of.type === "set") return plan(of.type, matchType(matching, of.of, field, `${path}[]`));
    const item = of.type === "typedArray" ? typedArrayItems[of.of as TypedArrayName] : undefined;
    if (item !== undefined && typeof type === "string") {
      return plan((of as { of: TypedArrayName }).of, matchScalar(matching, item, type, `${path}[]`));
    }
    if (of.type === "map" && typeof type === "object" && type.kind === "message" && isEntry(type)) {
      return plan("entries", matchEntry(matching, of, type, path));
    }
  }
  return plan("array", misfit(matching, path, of, describeField(field)));
}

/** Maps whose keys Protobuf's maps cannot have are lists of messages with `key` and `value`, which may be oneofs. */
function isEntry({ fields, oneofs }: ProtoMessage): boolean {
  const lone = fields.filter(({ oneof }) => oneof === undefined);
  const names = [...lone, ...oneofs].map(({ name }) => nameKey(name)).sort();
  return names.join(" ") === "key value";
}

function matchEntry(
  matching: Matching,
  { key, of }: { readonly key: Schema; readonly of: Schema },
  type: ProtoMessage,
  path: string,
): ValuePlan {
  const member = (name: string, schema: Schema): MemberPlan => {
    const given = { name, of: schema };
    const where = `${path}[] (${name})`;
    const oneof = type.oneofs.find((one) => nameKey(one.name) === name);
    if (oneof !== undefined) return matchOneof(matching, given, oneof, where);
    const field = type.fields.find((one) => one.oneof === undefined && nameKey(one.name) === name);
    return matchField(matching, given, field as ProtoField, where);
  };
  return { kind: "message", name: type.name, form: "tuple", members: [member("key", key), member("value", of)] };
}

/** Matches a field of a struct with a oneof, which is a union in a contract. */
export function matchOneof(matching: Matching, given: FieldSchema, oneof: ProtoOneof, path: string): OneofPlan {
  const { absent, of } = absence(matching, given, path);
  const plan = { name: given.name, absent, makeDefault: matching.defaults.get(given), kind: "oneof" } as const;
  if (typeof of === "string" || of.type !== "union") {
    misfit(matching, path, of, `the oneof ${oneof.name}`, "Use a union");
    return { ...plan, cases: [] };
  }
  const cases = of.of.flatMap(({ tag, of: payload }) => {
    const where = `${path}.${tag}`;
    const [field, ...more] = findByName(oneof.fields, tag);
    if (field !== undefined && more.length === 0) {
      const value = matchType(matching, payload, field, where);
      return [{ tag, number: field.number, value, delimited: field.delimited }];
    }
    matching.misfits.add(
      where,
      `the oneof ${oneof.name} has ${field === undefined ? "no field" : "several fields"} of this name`,
    );
    return [];
  });
  return { ...plan, cases };
}
