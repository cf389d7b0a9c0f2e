/** Generates the JavaScript source of a Thrift decoder. Its variables are listed at `DecoderSource` and `Dialect`. */
import { DecoderSource, isOutside, mayBeLeftOut, withUnzigzag } from "@pipit/formats/internal";
import {
  heavyWords,
  isTemporalType,
  maxDepth,
  objectWords,
  readTemporal,
  readUuid,
  withFilledDefaults,
} from "@pipit/codec/internal";
import type { EnumPlan, ListPlan, MapPlan, ScalarPlan, StructPlan, ValuePlan } from "../../match/plan.ts";
import { minBytes, WireType, wireTypeOf } from "../../protocol/wire-type.ts";
import { fromHalves, isAlwaysNumber } from "../values/integers.ts";
import { costOf, inOrder, scalarWords, tableCost } from "../values/members.ts";
import { unknownCase, UnknownFields } from "../values/unknown-fields.ts";
import { codeWeightsOf } from "./code-weight.ts";
import { type Dialect, isShort } from "./dialect.ts";

/** Skips the value of type `type` at `start`. Returns its end. */
type SkipValue = (bytes: Uint8Array, start: number, end: number, type: number) => number;

/** Adds the field whose value is at `start` to `fields`. `key` holds its id and type. Returns the value's end. */
export type KeepField = (bytes: Uint8Array, start: number, end: number, key: number, fields: UnknownFields) => number;

/** Generates the JavaScript source of a Thrift decoder, with one function per struct type. */
export class DecoderGenerator {
  readonly source: DecoderSource = new DecoderSource();
  readonly #dialect: Dialect;
  /** The name, in the generated decoder, of the function that skips the value of an unknown field. */
  readonly #skip: string;
  /** The name of the function that adds an unknown field to the variable `x` of a struct that keeps such fields. */
  readonly #keep: string;
  readonly #names = new Map<StructPlan, string>();

  constructor(dialect: Dialect, skip: SkipValue, keep: KeepField) {
    this.#dialect = dialect;
    this.#skip = this.source.external(skip);
    this.#keep = this.source.external(keep);
  }

  /** Generates a struct's decoder function once, and returns its name. The function stores its end offset in `P`. */
  functionOf(plan: StructPlan): string {
    const known = this.#names.get(plan);
    if (known !== undefined) return known;
    const { source } = this;
    const name = source.newName();
    this.#names.set(plan, name);
    source.weighFunction(codeWeightsOf(plan));
    const cost = costOf(plan);
    let result = "";
    const body = source.capture(() => {
      this.#fields(plan);
      result = this.#assemble(plan);
    });
    source.functions.push(
      `function ${name}(p,d){\nif(d>${maxDepth})bad();${spendBudget(cost)}\n${body}\nP=p;return ${result};\n}`,
    );
    return name;
  }

  /** Emits the generated decoder's loop that reads the fields of a struct or union into local variables. */
  #fields(plan: StructPlan): void {
    const { source } = this;
    const { nextField, keysOf } = this.#dialect;
    const isUnion = plan.form === "union";
    const variables = isUnion ? ["f0", "u"] : plan.members.map((_, i) => `f${i}`);
    if (variables.length > 0) source.line(`let ${variables.join()};`);
    source.line(`let t=0,h,x;fields:{${nextField}for(;;){switch(t){`);
    const members = inOrder(plan).map(({ member, index }) => {
      return { member, index, keys: keysOf(member.id, wireTypeOf(member.value)) };
    });
    members.forEach(({ member, index, keys }, i) => {
      source.line(`${keys.map((key) => `case ${key}:`).join("")}{`);
      if (isUnion) source.line(`if(u!==undefined)bad();u=${source.external(member.name)};`);
      source.line(`${isUnion ? "f0" : `f${index}`}=${this.#fieldValue(member.value)};`);
      const following = members[i + 1]?.keys;
      const isOther = following?.map((key) => `t!==${key}`).join("&&");
      source.line(`${nextField}${isOther === undefined || isUnion ? "continue;" : `if(${isOther})continue;`}}`);
    });
    const other = plan.keepsUnknown
      ? `p=${this.#keep}(B,p,E,t,x??=new ${source.external(UnknownFields)}());`
      : this.#dialect.skipField(this.#skip);
    // A uuid in a field of another type is rare. The interpreter converts or refuses it.
    const uuidCases = plan.members.flatMap(({ id }) => keysOf(id, WireType.uuid)).map((key) => `case ${key}:`);
    const ifUuid = uuidCases.length === 0 ? "" : `switch(t){${uuidCases.join("")}bad();}`;
    source.line(`default:${ifUuid}${other}${nextField}}}}`);
  }

  #fieldValue(plan: ValuePlan): string {
    const { boolField } = this.#dialect;
    return boolField !== undefined && plan.kind === "scalar" && plan.wire === "bool" ? boolField : this.#value(plan);
  }

  /** Emits the code that reads a value, and returns its expression. */
  #value(plan: ValuePlan): string {
    switch (plan.kind) {
      case "scalar":
        return this.#scalar(plan);
      case "enum":
        return this.#enum(plan);
      case "struct": {
        const x = this.source.bind(`${this.functionOf(plan)}(p,d+1)`);
        this.source.line("p=P;");
        return x;
      }
      case "list":
        return this.#list(plan);
      case "map":
        return this.#map(plan);
    }
  }

  #enum(plan: EnumPlan): string {
    const { source } = this;
    const n = source.newName();
    source.line(this.#dialect.readInteger("i32", n));
    const x = source.bindEnumName(plan, n);
    const fallback = plan.fallback === undefined ? "bad()" : `${x}=${source.external(plan.fallback)}`;
    source.line(`if(${x}===undefined)${plan.isOpen ? `${x}=${n}` : fallback};`);
    return x;
  }

  #scalar(plan: ScalarPlan): string {
    const { source } = this;
    const dialect = this.#dialect;
    const { wire, type } = plan;
    const x = source.newName();
    source.line(source.chargeMemory(scalarWords(plan)));
    switch (wire) {
      case "bool":
        source.line(`const ${x}=${dialect.readBool};`);
        return x;
      case "double":
        source.line(dialect.readDouble(x));
        return type === "f32" ? `Math.fround(${x})` : x;
      case "uuid":
        source.line(`if(E-p<16)bad();const ${x}=${source.external(readUuid)}(B,p);p+=16;`);
        return x;
      case "string":
      case "binary": {
        const n = source.newName();
        source.line(`${dialect.readLength(n)}if(!(${n}>=0&&${n}<=E-p))bad();`);
        const content = source.contentOf(wire === "binary" ? "bytes" : type === "uuid" ? type : wire, n);
        source.line(`const ${x}=${content};p+=${n};`);
        return isTemporalType(type) ? source.bind(`${source.external(readTemporal)}("${type}",${x})`) : x;
      }
      default:
        return this.#integer(plan, x);
    }
  }

  #integer(plan: ScalarPlan, x: string): string {
    const { source } = this;
    const { wire, type } = plan;
    const convert = fromHalves(plan);
    if (!isShort(wire)) {
      const join = source.external(this.#dialect.name === "compact" ? withUnzigzag(convert) : convert);
      source.line(this.#dialect.readLong(x, join, isAlwaysNumber(type) || type === "integer"));
      if (isAlwaysNumber(type) && type !== "int") source.line(`if(${isOutside(type, x)})bad();`);
      return x;
    }
    source.line(this.#dialect.readInteger(wire, x));
    if (type === wire || type === "int" || type === "integer") return x;
    if (!isAlwaysNumber(type)) return `${source.external((value: number) => convert(value, value >> 31))}(${x})`;
    source.line(`if(${isOutside(type, x)})bad();`);
    return x;
  }

  #list({ item, container }: ListPlan): string {
    const { source } = this;
    const n = source.newName();
    const i = source.newName();
    const items = source.newName();
    source.line(this.#dialect.readListHeader(wireTypeOf(item), n));
    source.line(`${this.#checkCount(n, wireTypeOf(item))}${spendBudget(container === "array" ? 0 : tableCost)}`);
    source.line(source.chargeMemory(source.arrayWords(n)));
    source.line(`const ${items}=[];for(let ${i}=0;${i}<${n};${i}++){`);
    source.line(`${items}.push(${this.#value(item)});}`);
    return container === "array" ? items : source.bind(source.containerOf(container, items));
  }

  #map({ key, value, container }: MapPlan): string {
    const { source } = this;
    const n = source.newName();
    const i = source.newName();
    const map = source.newName();
    const keyType = wireTypeOf(key);
    const valueType = wireTypeOf(value);
    source.line(this.#dialect.readMapHeader(keyType, valueType, n));
    source.line(`${this.#checkCount(n, keyType, valueType)}${spendBudget(container === "record" ? 0 : tableCost)}`);
    source.line(source.chargeMemory(container === "map" ? heavyWords : objectWords));
    source.line(`const ${map}=${container === "map" ? "new Map()" : "{}"};for(let ${i}=0;${i}<${n};${i}++){`);
    const k = source.bind(this.#value(key));
    const x = source.bind(this.#value(value));
    source.line(`${source.setEntry(container, map, k, x)}}`);
    return map;
  }

  /** Returns the source of a statement that aborts decoding if the remaining input is too short for `n` elements. */
  #checkCount(n: string, ...types: readonly WireType[]): string {
    const size = types.reduce<number>((sum, type) => sum + (minBytes[this.#dialect.name][type] as number), 0);
    return `if(!(${n}>=0&&${n}*${size}<=E-p))bad();`;
  }

  /** Emits the code that handles a struct's absent fields, and returns the expression for the decoded struct. */
  #assemble({ form, members, keepsUnknown }: StructPlan): string {
    const { source } = this;
    if (form === "union") {
      source.line(source.chargeMemory(objectWords));
      return `u===undefined?${keepsUnknown ? `${source.external(unknownCase)}(x)` : "bad()"}:{type:u,value:f0}`;
    }
    const filled = members.some(({ isUnset }) => isUnset) ? source.newName() : undefined;
    if (filled !== undefined) source.line(`let ${filled};`);
    members.forEach((member, i) => {
      if (member.isUnset) source.line(`if(f${i}===undefined)(${filled}??=[]).push(${source.external(member.name)});`);
      if (!mayBeLeftOut(member)) source.line(`if(f${i}===undefined)${source.setAbsent(member, `f${i}`)}`);
    });
    let value = source.assemble(form, members);
    if (filled !== undefined) {
      value = source.bind(value);
      source.line(`if(${filled})${source.external(withFilledDefaults)}(${value},${filled});`);
    }
    return keepsUnknown ? `x===undefined?${value}:x.addTo(${value})` : value;
  }
}

/** Returns the source of a statement that deducts `cost` machine words from the decoder's memory budget. */
function spendBudget(cost: number): string {
  return cost > 0 ? `if((Q-=${cost})<0)bad();` : "";
}
