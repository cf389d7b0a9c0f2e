import type { FieldSchema, Schema } from "@pipit/codec";
import { temporalTypes, unknownKey } from "@pipit/codec/internal";
import {
  type ContractType,
  fieldsOf,
  integerTypes,
  isKind,
  type Language,
  listOf,
  type MatchResult,
  Mismatches,
  TypeMatcher,
  wrapsItself,
} from "@pipit/formats/internal";
import { describeType } from "../idl/describe-type.ts";
import type { ThriftField, ThriftMap, ThriftScalar, ThriftStruct, ThriftType } from "../idl/model.ts";
import { defaultMaker, valueIfValid } from "./default-maker.ts";
import { inferredSchema } from "./inferred-schema.ts";
import type { MemberPlan, ScalarType, StructPlan, ValuePlan } from "./plan.ts";
import { unsetTester } from "./unset-field.ts";

/** The result of {@link matchType}: the mapping of a contract type to a Thrift type, and any mismatches. */
export type Match = MatchResult<ValuePlan>;

export const language: Language = { name: "Thrift", extension: ".thrift", method: "function" };

/**
 * Matches a contract type against a Thrift type, by field name.
 *
 * @param source a codec. For anything else, such as a Standard Schema, the type is inferred from the `.thrift`
 * @param path the name of the value in mismatches, such as `Order`
 * @param isGenerated whether `pipit generate` or `loadThrift` made the contract type
 */
export function matchType(source: unknown, type: ThriftType, path: string, isGenerated = false): Match {
  const mismatches = new Mismatches(language);
  const matcher = new ThriftMatcher(
    { source, path, use: "message" },
    mismatches,
    () => inferredSchema(type),
    isGenerated,
  );
  return mismatches.result(matcher.value(matcher.schema, type, path));
}

/** The contract types that are compatible with each scalar. */
const compatibleTypes: Readonly<Record<ThriftScalar, readonly ScalarType[]>> = {
  bool: ["bool"],
  i8: integerTypes,
  i16: integerTypes,
  i32: integerTypes,
  i64: [...integerTypes, "date"],
  double: ["f64", "f32"],
  string: ["string", "uuid", "bytes", ...temporalTypes],
  binary: ["bytes", "string"],
  uuid: ["uuid"],
};

/** The parts of a field that determine its encoding. */
export type Field = Pick<ThriftField, "id" | "type" | "requiredness" | "default">;

/** Matches one contract type against the types of a `.thrift` file. */
export class ThriftMatcher extends TypeMatcher<ThriftStruct, ValuePlan> {
  protected readonly placeholder: ValuePlan = { kind: "scalar", wire: "binary", type: "bytes" };
  /** Whether strings keep bytes that are not UTF-8: in generated contracts, and in any other `message`. */
  readonly #keepsBytes: boolean;

  constructor(type: ContractType, mismatches: Mismatches, infer: () => Schema, isGenerated: boolean) {
    super(type, mismatches, infer);
    this.#keepsBytes = isGenerated || fieldsOf(this.schema)?.isStrict === true;
  }

  value(schema: Schema, type: ThriftType, path: string): ValuePlan {
    if (typeof type === "string") {
      const plan = this.scalarPlan(schema, type, compatibleTypes[type]);
      if (plan === undefined) return this.mismatch(path, schema, type);
      // `string` and `binary` have the same encoding, so the contract decides which one a value is.
      if (plan.type === "bytes") return { ...plan, wire: "binary" };
      if (plan.type !== "string") return plan;
      return { ...plan, wire: "string", ...(this.#keepsBytes && { keepsBytes: true }) };
    }
    if (type.kind === "enum") return this.enumPlan(schema, type, path) ?? this.mismatch(path, schema, type.name);
    if (type.kind === "map") return this.#map(schema, type, path);
    if ("fields" in type) return this.#struct(schema, type, path);
    const list = listOf(schema);
    if (list === undefined) return this.mismatch(path, schema, describeType(type));
    const item = this.value(list.item, type.of, `${path}[]`);
    return { kind: "list", wire: type.kind, item, container: list.container };
  }

  /** Matches the fields of a contract's struct against the fields of a struct, or the arguments of a function. */
  members(shape: ContractStruct, name: string, fields: readonly ThriftField[], path: string): MemberPlan[] {
    const required = fields.filter(({ requiredness }) => requiredness === "required");
    // A `message` and an inferred struct mirror the file. Other types say for themselves what an absent field means.
    const mirrorsFile = shape.form === "object" && (shape.isStrict === true || this.isInferred);
    // A validator needs no default for a field that it does not declare, and a strict object or a record may reject it.
    return this.pairFields(shape.fields, { name, fields, required }, path, (given, field, where) =>
      this.field(given, field, where, mirrorsFile && !this.isUndeclared(given)),
    );
  }

  /** Matches one field. With `mirrorsFile`, an optional field that has decoded to its default is encoded as absent. */
  field(given: FieldSchema, field: Field, path: string, mirrorsFile = false): MemberPlan {
    const { base, of } = this.unwrapField(given, path);
    const { absent } = base;
    const value = this.value(of, field.type, path);
    const makeFileDefault = defaultMaker(field, value, this.isInferred);
    // Go omits an optional field that equals its default, so an inferred field gets that default, unless its validator
    // declares it optional, or its type cannot hold the default.
    const wantsDefault = mirrorsFile && this.isInferred && !this.keepsAbsent(given);
    const usesFileDefault = absent === "refused" || (wantsDefault && valueIfValid(makeFileDefault) !== undefined);
    const makeDefault = base.makeDefault ?? (usesFileDefault ? makeFileDefault : undefined);
    if (makeDefault !== undefined) this.checkAbsence(given, path, makeDefault, "remove the default from the .thrift");
    const isRequired = field.requiredness === "required";
    const staysAbsent = mirrorsFile && absent === "undefined" && !isRequired;
    const isUnset =
      staysAbsent && makeDefault && makeFileDefault ? unsetTester(base.name, makeDefault, makeFileDefault) : undefined;
    return this.withNullRule(given, { ...base, id: field.id, value, isRequired, makeDefault, isUnset });
  }

  #map(schema: Schema, type: ThriftMap, path: string): ValuePlan {
    const hasTextKeys = type.key === "string" || type.key === "binary";
    const isCompatible = isKind(schema, "map") || (isKind(schema, "record") && hasTextKeys);
    if (!isCompatible) return this.mapMismatch(path, schema, describeType(type));
    const key = this.value(schema.type === "map" ? schema.key : "string", type.key, `${path} (key)`);
    return { kind: "map", key, value: this.value(schema.of, type.of, `${path}[]`), container: schema.type };
  }

  #struct(schema: Schema, type: ThriftStruct, path: string): ValuePlan {
    const known = this.plansOf(schema).get(type);
    if (known !== undefined) return known;
    const shape = contractStructOf(schema, type);
    if (shape === undefined) return this.mismatch(path, schema, type.name, type.kind === "union" ? "Use a union" : "");
    const members: MemberPlan[] = [];
    const typeName = this.typeNameOf(schema);
    const strict = { ...unknownFieldsOf(shape), ...(typeName && { typeName }) };
    const plan: StructPlan = { kind: "struct", name: type.name, form: shape.form, members, ...strict };
    this.plansOf(schema).set(type, plan);
    members.push(...this.members(shape, type.name, type.fields, path));
    return plan;
  }
}

interface ContractStruct {
  readonly form: StructPlan["form"];
  readonly fields: readonly FieldSchema[];
  /** Whether the contract type has `$unknown` besides `fields`. */
  readonly isStrict?: boolean | undefined;
}

/** Returns the part of a struct's plan that says whether it keeps unknown fields. */
export function unknownFieldsOf({ isStrict }: ContractStruct): Pick<StructPlan, "keepsUnknown"> {
  return isStrict === true ? { keepsUnknown: true } : {};
}

/** Decides how a type maps to a Thrift struct: as object, tuple, union or only field. Undefined if incompatible. */
function contractStructOf(schema: Schema, type: ThriftStruct): ContractStruct | undefined {
  if (type.kind === "union") {
    if (!isKind(schema, "union")) return undefined;
    const known = schema.of.filter(({ tag, of }) => tag !== unknownKey || of !== "bytes");
    const fields = known.map(({ tag, of }): FieldSchema => ({ name: tag, of, optional: true }));
    return { form: "union", fields, isStrict: known.length < schema.of.length };
  }
  const struct = fieldsOf(schema);
  if (struct !== undefined || type.fields.length !== 1 || wrapsItself<ThriftType>(type, onlyFieldType)) return struct;
  return { form: "value", fields: type.fields.map(({ name }) => ({ name, of: schema })) };
}

function onlyFieldType(type: ThriftType): ThriftType | undefined {
  return typeof type === "object" && "fields" in type && type.fields.length === 1 ? type.fields[0]?.type : undefined;
}
