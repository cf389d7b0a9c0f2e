import type { Writer } from "@pipit/codec";
import {
  type EnumChoices,
  getOwn,
  isBytes,
  mapPairs,
  maxDepth,
  recordPairs,
  maxMembersPerFunction,
  runProgram,
  tablesOf,
  toUuid,
} from "@pipit/codec/internal";
import { itemsOf, type ListContainer } from "../lists/containers.ts";
import {
  assertPlainObject,
  isPlainName,
  keyCheckerOf,
  mayBeUndefined,
  type MemberBase,
  type MessageForm,
} from "./members.ts";
import { BinaryCodecSource } from "./binary-codec-source.ts";

/** Writes a message at `writer.pos`, which advances only on success. Throws a dummy value on any error. */
export type CompiledEncoder = (writer: Writer, value: unknown) => void;

/** Enums with up to this many names use a chain of comparisons, which is faster than a `Map`. */
const maxCompared = 8;

/**
 * Builds the parts of a generated encoder that Protobuf and Thrift share. Only property names that are plain
 * identifiers reach the source text; all other values are passed in as arguments. Variables in the generated code:
 *
 * | name | meaning |
 * |---|---|
 * | `bad()` | bails out. The interpreter then encodes the whole message again and reports the error |
 * | `v`, `p`, `d` | the value, the byte position, and the nesting depth (1 for the outermost message) |
 * | `w`; `B`, `V`, `L` | the `Writer`; its bytes, their `DataView` and their length |
 * | `busy` | set while encoding, so that a nested `encode` (from a getter) bails out |
 * | `G(p,n)` | reserves `n` bytes at `p`, and reloads `B`, `V` and `L` |
 * | `Z(p,s,r)`, `Y(p,b,r)` | format helpers: write a length-prefixed string or bytes, and reserve `r` more bytes |
 *
 * Each function reserves the maximum size of its fixed-size fields on entry. Strings, lists and nested messages reserve
 * their own size, and then renew that reservation.
 */
export class EncoderSource extends BinaryCodecSource {
  /** The output bytes that the function being generated reserves on entry, for its fixed-size fields. */
  reserved = 0;
  readonly #names = new Map<object, string>();

  /** Returns the name of the generated function that encodes a message type. `emit` builds its body on first use. */
  functionFor(plan: object, reserved: number, emit: () => void): string {
    const known = this.#names.get(plan);
    if (known !== undefined) return known;
    const name = this.newName();
    this.#names.set(plan, name);
    const outer = this.reserved;
    this.reserved = reserved;
    const body = this.capture(emit);
    this.functions.push(`function ${name}(v,p,d){\nif(d>${maxDepth})bad();${this.reserve()}\n${body}return p;\n}`);
    this.reserved = outer;
    return name;
  }

  /** Returns the source statement that ensures output space for the current message's fixed-size fields. */
  reserve(): string {
    return `if(p+${this.reserved}>L)G(p,${this.reserved});`;
  }

  /** Emits code that checks the type of the message being encoded and reads its fields. Returns their variables. */
  bindMembers(
    form: MessageForm,
    members: readonly MemberBase[],
    isStrict = false,
    typeName?: string,
  ): readonly string[] {
    this.isTooLong ||= members.length > maxMembersPerFunction;
    if (form === "value") return ["v"];
    if (form === "tuple") {
      this.line(`if(!Array.isArray(v)||v.length!==${members.length})bad();`);
      return members.map((_, i) => this.bind(`v[${i}]`));
    }
    this.line('if(typeof v!=="object"||v===null)bad();');
    const checkKeys = keyCheckerOf({ form, members, isStrict, typeName });
    if (checkKeys !== undefined) this.line(`${this.external(checkKeys)}(v);`);
    const values = members.map(({ name, skipsNull }) => {
      const member = isPlainName(name) ? `v.${name}` : `${this.external(getOwn)}(v,${this.external(name)})`;
      return this.bind(skipsNull === true ? `${member}??undefined` : member);
    });
    if (members.every(mayBeUndefined))
      this.line(`if(!(${[...values, 0].join("||")}))${this.external(assertPlainObject)}(v);`);
    return values;
  }

  /** Emits the type check of the list `v`, and returns the variable that holds its items. */
  bindItems(container: ListContainer, v: string): string {
    if (container !== "array") return this.bind(`${this.external((list: unknown) => itemsOf(container, list))}(${v})`);
    this.line(`if(!Array.isArray(${v}))bad();`);
    return v;
  }

  /** Emits the type check of the map `v`, and returns the variables that hold its keys and its values. */
  bindEntries(container: "record" | "map", v: string): [keys: string, values: string] {
    const pairs = this.bind(`${this.external(container === "record" ? recordPairs : mapPairs)}(${v})`);
    return [this.bind(`${pairs}[0]`), this.bind(`${pairs}[1]`)];
  }

  /** Emits the lookup of the enum name `v`, and returns the variable that holds its number. Unknown names bail out. */
  bindEnumNumber(plan: EnumChoices, v: string): string {
    const { numbers } = tablesOf(plan);
    const other = plan.isOpen === true ? `(${v}|0)===${v}?${v}:bad()` : "bad()";
    if (numbers.size > maxCompared) return this.bind(`${this.external(numbers)}.get(${v})??(${other})`);
    const choices = [...numbers].map(([name, number]) => `${v}===${this.external(name)}?${number}:`);
    return this.bind(`${choices.join("")}${other}`);
  }

  /** Emits the statements that check and write a string. */
  writeString(v: string, isUuid: boolean): void {
    if (isUuid) this.line(`p=Z(p,${this.external(toUuid)}(${v}),${this.reserved});`);
    else this.line(`if(typeof ${v}!=="string")bad();p=Z(p,${v},${this.reserved});`);
  }

  /** Like {@link writeString}, but bails out at lone surrogates: only the interpreter writes escaped bytes. */
  writeUnescaped(v: string): void {
    this.writeString(v, false);
    this.line(`if(!${v}.isWellFormed())bad();`);
  }

  /** Emits the statements that check and write a byte string. */
  writeBytes(v: string): void {
    this.line(`if(!${this.external(isBytes)}(${v}))bad();p=Y(p,${v},${this.reserved});`);
  }

  /**
   * Compiles the generated source to a function that encodes one message. Returns `undefined` if one of its types has
   * more members than {@link maxMembersPerFunction}, or too much code.
   *
   * @param helpers the source of the wire format's helper functions
   * @param write an expression that writes the message `v` at the position `p`, and evaluates to the end position
   */
  compile(helpers: string, write: string): CompiledEncoder | undefined {
    if (this.isTooLong) return undefined;
    return runProgram(
      this,
      `var w,B,V,L,busy=0;
function G(p,n){w.pos=p;w.reserve(n);B=w.bytes;V=w.view;L=B.length;}
${helpers}
${this.functions.join("\n")}
return function(writer,v){
if(busy)bad();
busy=1;
w=writer;
let p=w.pos;
try{
if(B!==w.bytes||!B.length){B=w.bytes;V=w.view;L=B.length;}
p=${write};
}finally{w.pos=p;busy=0;if(L>65536)w=B=V=0;}
};`,
    );
  }
}
