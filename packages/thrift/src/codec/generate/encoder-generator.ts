/**
 * Generates the functions of an encoder: one for each struct. `compile.ts` puts the program around them. Names in its text beside those of
 * `dialect.ts`:
 *
 * | name | what it is |
 * |---|---|
 * | `v`, `d` | the value, and how many structs there are around it, with itself |
 * | `w`, `L` | the `Writer`, and the length of its bytes |
 * | `G(p,n)` | makes room for `n` bytes at `p`, and takes `B`, `V` and `L` from the writer again |
 *
 * Each function reserves what its fields take at most, except for texts, containers and structs. These reserve what they take, and again that
 * of the fields that follow.
 */
import {
  findNumber,
  Source,
  getOwn,
  isAbsent,
  isBytes,
  isOutside,
  isPlainName,
  itemsOf,
  mapPairs,
  maxDepth,
  recordPairs,
  refuseOtherClass,
  toUuid,
  writeUuid,
} from "@pipit/codec/internal";
import type { ListPlan, MapPlan, MemberPlan, ScalarPlan, StructPlan, ValuePlan } from "../../match/plan.ts";
import { WireType, wireTypeOf } from "../../protocol/wire-type.ts";
import { isPlain, lowHalf, toWireInteger, upperHalf } from "../values/integers.ts";
import { inOrder } from "../values/members.ts";
import { type Dialect, isShort } from "./dialect.ts";

/** Most bytes that a field takes with its head, without those that reserve memory themselves. */
const mostFieldBytes = 20;

/** Collects the functions that write the structs of a plan. */
export class EncoderGenerator {
  readonly source: Source = new Source();
  readonly functions: string[] = [];
  readonly #dialect: Dialect;
  readonly #names = new Map<StructPlan, string>();
  /** What the fields of the current struct take at most: see above. */
  #room = 0;

  constructor(dialect: Dialect) {
    this.#dialect = dialect;
  }

  /** The name of the function that writes a struct. */
  functionOf(plan: StructPlan): string {
    const known = this.#names.get(plan);
    if (known !== undefined) return known;
    const { source } = this;
    const name = source.name();
    this.#names.set(plan, name);
    const outer = this.#room;
    this.#room = (plan.members.length + 1) * mostFieldBytes;
    const body = source.capture(() => (plan.form === "union" ? this.#cases(plan) : this.#members(plan)));
    this.functions.push(
      `function ${name}(v,p,d){\nif(d>${maxDepth})bad();if(p+${this.#room}>L)G(p,${this.#room});\n${body}\nB[p++]=0;return p;\n}`,
    );
    this.#room = outer;
    return name;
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
    const values = this.#partsOf(plan);
    // The field before the next one, as long as it is sure to be there.
    let last: number | undefined = 0;
    const isSure = plan.members.every((member) => !isAbsent(member, undefined) && !isAbsent(member, null));
    if (!isSure) source.line("let l=0;");
    for (const { member, index } of inOrder(plan)) {
      const { id, absent, makeDefault, isRequired } = member;
      let v = values[index] as string;
      const conditions: string[] = [];
      if (makeDefault !== undefined) v = source.bind(`${v}===undefined?${source.external(makeDefault)}():${v}`);
      else if (absent === "undefined") conditions.push(`${v}!==undefined`);
      if (absent === "null") conditions.push(`${v}!==null`);
      source.line(conditions.length > 0 ? `if(${conditions.join("&&")}){` : "{");
      this.#field(member, v, last);
      if (!isSure) source.line(`l=${id};`);
      source.line(conditions.length > 0 && isRequired ? "}else bad();" : "}");
      last = conditions.length > 0 ? undefined : id;
    }
  }

  /** Binds the values of the members to constants. */
  #partsOf({ form, members }: StructPlan): readonly string[] {
    const { source } = this;
    if (form === "value") return ["v"];
    if (form === "tuple") {
      source.line(`if(!Array.isArray(v)||v.length!==${members.length})bad();`);
      return members.map((_, i) => source.bind(`v[${i}]`));
    }
    source.line('if(typeof v!=="object"||v===null)bad();');
    const values = members.map(({ name }) =>
      source.bind(isPlainName(name) ? `v.${name}` : `${source.external(getOwn)}(v,${source.external(name)})`),
    );
    if (members.every((member) => isAbsent(member, undefined)))
      source.line(`if(!(${[...values, 0].join("||")}))${source.external(refuseOtherClass)}(v);`);
    return values;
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

  /** Reserves again what the fields that follow take at most. */
  #again(): string {
    return `if(p+${this.#room}>L)G(p,${this.#room});`;
  }

  #value(plan: ValuePlan, v: string): void {
    switch (plan.kind) {
      case "scalar":
        return this.#scalar(plan, v);
      case "enum":
        return this.source.line(this.#dialect.writeInteger("i32", findNumber(this.source, plan, v)));
      case "struct":
        return this.source.line(`p=${this.functionOf(plan)}(${v},p,d+1);${this.#again()}`);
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
        if (type === "uuid") return source.line(`p=Z(p,${source.external(toUuid)}(${v}),${this.#room});`);
        return source.line(`if(typeof ${v}!=="string")bad();p=Z(p,${v},${this.#room});`);
      case "binary":
        return source.line(`if(!${source.external(isBytes)}(${v}))bad();p=Y(p,${v},${this.#room});`);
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
    if (isPlain(type)) source.line(`if(${isOutside(type, v)})bad();`);
    if (isShort(wire)) {
      if (!isPlain(type)) {
        const toWire = source.external((value: unknown) => Number(toWireInteger(plan, value)));
        return source.line(dialect.writeInteger(wire, source.bind(`${toWire}(${v})`)));
      }
      if (type !== wire) source.line(`if(${isOutside(wire, v)})bad();`);
      return source.line(dialect.writeInteger(wire, v));
    }
    if (isPlain(type)) return source.line(dialect.writeLong(source, v));
    const put = (bytes: Uint8Array, view: DataView, start: number, value: unknown): number => {
      const number = toWireInteger(plan, value);
      return dialect.putHalves(bytes, view, start, lowHalf(number), upperHalf(number));
    };
    source.line(`p=${source.external(put)}(B,V,p,${v});`);
  }

  #list({ item, container }: ListPlan, v: string): void {
    const { source } = this;
    let items = v;
    if (container === "array") source.line(`if(!Array.isArray(${v}))bad();`);
    else items = source.bind(`${source.external((given: unknown) => itemsOf(container, given))}(${v})`);
    const n = source.bind(`${items}.length`);
    const i = source.name();
    source.line(`${this.#dialect.writeListHead(wireTypeOf(item), n)}for(let ${i}=0;${i}<${n};${i}++){${this.#again()}`);
    this.#value(item, source.bind(`${items}[${i}]`));
    source.line(`}${this.#again()}`);
  }

  #map({ key, value, container }: MapPlan, v: string): void {
    const { source } = this;
    const pairs = source.bind(`${source.external(container === "record" ? recordPairs : mapPairs)}(${v})`);
    const [keys, values] = [source.bind(`${pairs}[0]`), source.bind(`${pairs}[1]`)];
    const n = source.bind(`${keys}.length`);
    const i = source.name();
    source.line(this.#dialect.writeMapHead(wireTypeOf(key), wireTypeOf(value), n));
    source.line(`for(let ${i}=0;${i}<${n};${i}++){${this.#again()}`);
    this.#value(key, source.bind(`${keys}[${i}]`));
    source.line(this.#again());
    this.#value(value, source.bind(`${values}[${i}]`));
    source.line(`}${this.#again()}`);
  }
}
