/** Generates the JavaScript source of a Thrift encoder. Its variables are listed at `EncoderSource` and `Dialect`. */
import { EncoderSource, highHalf, isAbsent, isOutside, lowHalf } from "@pipit/formats/internal";
import { isTemporalType, temporalText, writeUuid } from "@pipit/codec/internal";
import type { ListPlan, MapPlan, MemberPlan, ScalarPlan, StructPlan, ValuePlan } from "../../match/plan.ts";
import { WireType, wireTypeOf } from "../../protocol/wire-type.ts";
import { isAlwaysNumber, toWireInteger } from "../values/integers.ts";
import { inOrder } from "../values/members.ts";
import { codeWeightsOf } from "./code-weight.ts";
import { type Dialect, isShort } from "./dialect.ts";

/** The bytes to reserve for one encoded field with its header. Strings, containers and structs reserve more. */
const maxFieldBytes = 20;

/** Generates the JavaScript source of a Thrift encoder, with one function per struct type. */
export class EncoderGenerator {
  readonly source: EncoderSource = new EncoderSource();
  readonly #dialect: Dialect;

  constructor(dialect: Dialect) {
    this.#dialect = dialect;
  }

  /** Generates the function that encodes a struct type, once per type, and returns the function's name. */
  functionOf(plan: StructPlan): string {
    return this.source.functionFor(plan, (plan.members.length + 1) * maxFieldBytes, () => {
      this.source.weighFunction(codeWeightsOf(plan));
      if (plan.form === "union") this.#cases(plan);
      else this.#members(plan);
      this.source.line("B[p++]=0;");
    });
  }

  #cases({ members }: StructPlan): void {
    const { source } = this;
    source.line('if(typeof v!=="object"||v===null)bad();const y=v.type,z=v.value;');
    for (const member of members) {
      source.line(`if(y===${source.external(member.name)}){`);
      this.#field(member, "z", 0);
      source.line("}else ");
    }
    source.line("bad();");
  }

  #members(plan: StructPlan): void {
    const { source } = this;
    const values = source.bindMembers(plan.form, plan.members, plan.keepsUnknown, plan.typeName);
    // Only the interpreter writes unknown fields, unknown union cases and strings with escaped bytes.
    if (plan.keepsUnknown) source.line("if(v.$unknown!==undefined)bad();");
    // The previous field id, if that field is always written.
    let last: number | undefined = 0;
    const isAlwaysPresent = plan.members.every((member) => !isAbsent(member, undefined) && !isAbsent(member, null));
    if (!isAlwaysPresent) source.line("let l=0;");
    for (const { member, index } of inOrder(plan)) {
      const { id, absent, makeDefault, isRequired, isUnset } = member;
      let v = values[index] as string;
      const conditions = isUnset === undefined ? [] : [source.bind(`!${source.external(isUnset)}(v,${v})`)];
      if (makeDefault !== undefined)
        v = source.bind(`${[`${v}===undefined`, ...conditions].join("&&")}?${source.external(makeDefault)}():${v}`);
      else if (absent === "undefined") conditions.push(`${v}!==undefined`);
      if (absent === "null") conditions.push(`${v}!==null`);
      source.line(conditions.length > 0 ? `if(${conditions.join("&&")}){` : "{");
      this.#field(member, v, last);
      if (!isAlwaysPresent) source.line(`l=${id};`);
      source.line(conditions.length > 0 && isRequired ? "}else bad();" : "}");
      last = conditions.length > 0 ? undefined : id;
    }
  }

  #field({ id, value }: MemberPlan, v: string, last: number | undefined): void {
    const { source } = this;
    const type = wireTypeOf(value);
    if (type === WireType.bool) {
      return source.line(`if(${v}!==true&&${v}!==false)bad();${this.#dialect.writeBoolField(id, v, last)}`);
    }
    source.line(this.#dialect.writeField(id, type, last));
    this.#value(value, v);
  }

  #value(plan: ValuePlan, v: string): void {
    switch (plan.kind) {
      case "scalar":
        return this.#scalar(plan, v);
      case "enum":
        return this.source.line(this.#dialect.writeInteger("i32", this.source.bindEnumNumber(plan, v)));
      case "struct":
        return this.source.line(`p=${this.functionOf(plan)}(${v},p,d+1);${this.source.reserve()}`);
      case "list":
        return this.#list(plan, v);
      case "map":
        return this.#map(plan, v);
    }
  }

  #scalar(plan: ScalarPlan, v: string): void {
    const { source } = this;
    const { wire, type } = plan;
    switch (wire) {
      case "bool":
        return source.line(`if(${v}!==true&&${v}!==false)bad();${this.#dialect.writeBool(v)}`);
      case "double":
        source.line(`if(typeof ${v}!=="number")bad();`);
        return source.line(this.#dialect.writeDouble(type === "f32" ? `Math.fround(${v})` : v));
      case "string":
        if (isTemporalType(type))
          return source.writeString(source.bind(`${source.external(temporalText)}("${type}",${v})`), false);
        if (plan.keepsBytes) return source.writeUnescaped(v);
        return source.writeString(v, type === "uuid");
      case "binary":
        return source.writeBytes(v);
      case "uuid":
        return source.line(`p=${source.external(writeUuid)}(B,p,${v});`);
      default:
        return this.#integer(plan, v);
    }
  }

  #integer(plan: ScalarPlan, v: string): void {
    const { source } = this;
    const { wire, type } = plan;
    const dialect = this.#dialect;
    const check = toWireInteger(plan);
    if (isAlwaysNumber(type)) source.line(`if(${isOutside(type, v)})bad();`);
    if (isShort(wire)) {
      if (!isAlwaysNumber(type)) {
        const toWire = source.external((value: unknown) => Number(check(value)));
        return source.line(dialect.writeInteger(wire, source.bind(`${toWire}(${v})`)));
      }
      if (type !== wire) source.line(`if(${isOutside(wire, v)})bad();`);
      return source.line(dialect.writeInteger(wire, v));
    }
    if (isAlwaysNumber(type)) return source.line(dialect.writeLong(source, v));
    const put = (bytes: Uint8Array, view: DataView, start: number, value: unknown): number => {
      const number = check(value);
      return dialect.putHalves(bytes, view, start, lowHalf(number), highHalf(number));
    };
    source.line(`p=${source.external(put)}(B,V,p,${v});`);
  }

  #list({ item, container }: ListPlan, v: string): void {
    const { source } = this;
    const items = source.bindItems(container, v);
    const n = source.bind(`${items}.length`);
    const i = source.newName();
    source.line(
      `${this.#dialect.writeListHeader(wireTypeOf(item), n)}for(let ${i}=0;${i}<${n};${i}++){${source.reserve()}`,
    );
    this.#value(item, source.bind(`${items}[${i}]`));
    source.line(`}${source.reserve()}`);
  }

  #map({ key, value, container }: MapPlan, v: string): void {
    const { source } = this;
    const [keys, values] = source.bindEntries(container, v);
    const n = source.bind(`${keys}.length`);
    const i = source.newName();
    source.line(this.#dialect.writeMapHeader(wireTypeOf(key), wireTypeOf(value), n));
    source.line(`for(let ${i}=0;${i}<${n};${i}++){${source.reserve()}`);
    this.#value(key, source.bind(`${keys}[${i}]`));
    source.line(source.reserve());
    this.#value(value, source.bind(`${values}[${i}]`));
    source.line(`}${source.reserve()}`);
  }
}
