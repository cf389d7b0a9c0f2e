import {
  avoidSparseArray,
  boxedWords,
  chargeMemory,
  checkRow,
  copyBytes,
  countKeys,
  defineOwn,
  entryWords,
  type EnumChoices,
  type FieldStore,
  genStores,
  grownArrayWords,
  heavyWords,
  maxMembersPerFunction,
  needsRowCheck,
  objectWords,
  propertyWords,
  runProgram,
  setEntry,
  tablesOf,
  toUuid,
  viewOf,
} from "@pipit/codec/internal";
import { budgetFor } from "./budget.ts";
import { type ListContainer, toContainer } from "../lists/containers.ts";
import { absentValue, isPlainName, mayBeLeftOut, type MemberBase, type MessageForm } from "./members.ts";
import { BinaryCodecSource } from "./binary-codec-source.ts";
import { textReader } from "./text-and-varints.ts";

/**
 * Reads the message that fills `bytes[start … end)`. Creates a `DataView` only if needed and `view` is undefined.
 * Throws a dummy value on any error, and for encodings that only the interpreter supports.
 */
export type CompiledDecoder = (
  bytes: Uint8Array,
  view: DataView | undefined,
  start: number,
  end: number,
  views: boolean,
) => unknown;

// The interpreter then decodes the inner message.
/** The source of a decoder entry point that detects re-entry (by a user's default function) and then bails out. */
const guardedRead = `let busy=0;
return function(bytes,given,p,end,copy){
if(busy)bad();
busy=1;
try{return read(bytes,given,p,end,copy);}finally{busy=0;}
};`;

/** Enums whose numbers are all below this limit look up their names in an array, others in a `Map`. */
const maxTableSize = 256;

/**
 * Builds the parts of a generated decoder that Protobuf and Thrift share. Only property names that are plain
 * identifiers reach the source text; all other values are passed in as arguments. Variables in the generated code:
 *
 * | name | meaning |
 * |---|---|
 * | `bad()` | bails out. The interpreter then decodes the whole message again and reports the error |
 * | `B`, `V`, `E` | the bytes, their `DataView`, and the end of the input |
 * | `p`, `d` | the byte position, and the nesting depth (1 for the outermost message) |
 * | `P` | the position after the value that a function has just read |
 * | `f0`, `f1` … | the decoded value of each member, `undefined` if it was absent |
 * | `T(p,n)` | reads a string of `n` bytes |
 * | `Q` | the remaining memory budget: see `budget.ts` |
 * | `views` | whether byte strings are views of the input |
 *
 * Decoders expect fields in ascending order, as nearly all writers send them: each case falls through if the next field
 * is its successor, and goes back to the `switch` otherwise. Single reads are not bounds-checked: an overrun leaves `p`
 * past the end, which is checked once per message. Lengths and counts are checked immediately.
 */
export class DecoderSource extends BinaryCodecSource {
  /** Whether any field has a default. Defaults run user code, so the generated decoder must guard against re-entry. */
  #usesDefaults = false;

  /** Returns a source statement that counts `words` machine words against the decoded message's memory limit. */
  chargeMemory(words: string | number): string {
    return words === 0 ? "" : `${this.external(chargeMemory)}(${words});`;
  }

  /** Returns the source expression for the machine words of an array that grew to `length` elements. */
  arrayWords(length: string): string {
    return `${this.external(grownArrayWords)}(${length})`;
  }

  /** Returns source that reads a string, UUID or bytes of length `n`, and emits its check against the memory limit. */
  contentOf(type: "string" | "uuid" | "bytes", n: string): string {
    this.line(this.chargeMemory(type === "bytes" ? heavyWords : boxedWords(type)));
    if (type === "bytes") return `views?B.subarray(p,p+${n}):${this.external(copyBytes)}(B,p,${n})`;
    return type === "uuid" ? `${this.external(toUuid)}(T(p,${n}))` : `T(p,${n})`;
  }

  /** Returns the source expression that converts the decoded array `items` to a `Set`, `Map` or typed array. */
  containerOf(container: ListContainer, items: string): string {
    return `${this.external((all: unknown[]) => toContainer(container, all))}(${items})`;
  }

  /** Returns the source statement that adds the key `k` with the value `x` to a decoded `Map` or record. */
  setEntry(container: "record" | "map", map: string, k: string, x: string): string {
    const charge = this.chargeMemory(container === "map" ? entryWords : propertyWords);
    if (container === "map") return `${charge}${this.external(setEntry)}(${map},${k},${x});`;
    const set = `if(${k}==="__proto__")${this.external(defineOwn)}(${map},${k},${x});else ${map}[${k}]=${x};`;
    return `${charge}${this.external(countKeys)}(1);${this.external(avoidSparseArray)}(${map},${k});${set}`;
  }

  /** Returns the source statement that sets the variable `f` to an absent field's default, `null` or `undefined`. */
  setAbsent(member: MemberBase, f: string): string {
    return `${f}=${this.external(() => absentValue(member))}();`;
  }

  /** Emits the lookup of the enum number `n`, and returns the variable that holds its name, or `undefined`. */
  bindEnumName(plan: EnumChoices, n: string): string {
    const { names } = tablesOf(plan);
    const isSmall = [...names.keys()].every((number) => number >= 0 && number < maxTableSize);
    const table: (string | undefined)[] = [];
    if (isSmall) for (const [number, name] of names) table[number] = name;
    const x = this.newName();
    this.line(`let ${x}=${isSmall ? `${this.external(table)}[${n}]` : `${this.external(names)}.get(${n}|0)`};`);
    return x;
  }

  /** Emits the code that builds a decoded message from its field variables (`f0`, `f1` …). Returns its expression. */
  assemble(form: MessageForm, members: readonly MemberBase[]): string {
    this.#usesDefaults ||= members.some(({ makeDefault }) => makeDefault !== undefined);
    this.isTooLong ||= members.length > maxMembersPerFunction;
    if (form === "value") return members.length === 0 ? "undefined" : "f0";
    const optionalWords = members.map((member, i) => (mayBeLeftOut(member) ? `+(f${i}===undefined?0:1)` : "")).join("");
    this.line(
      this.chargeMemory(objectWords + members.filter((member) => !mayBeLeftOut(member)).length + optionalWords),
    );
    if (form === "tuple") return `[${members.map((_, i) => `f${i}`).join()}]`;
    const key = (name: string): string => (isPlainName(name) ? name : `[${this.external(name)}]`);
    const literal = (list: readonly MemberBase[]): string =>
      `{${list.map(({ name }, i) => `${key(name)}:f${i}`).join()}}`;
    const checked = (row: string, mayVary: boolean): string =>
      needsRowCheck(members, mayVary) ? `${this.external(checkRow)}(${row})` : row;
    const whole = checked(literal(members), false);
    const first = members.findIndex(mayBeLeftOut);
    if (first < 0) return whole;
    const o = this.newName();
    // Use a single literal if all members are present: V8 stores properties that are added later out of object.
    const all = members.flatMap((member, i) => (mayBeLeftOut(member) ? [`f${i}!==undefined`] : [])).join("&&");
    this.line(`let ${o};if(${all})${o}=${whole};else{${o}=${literal(members.slice(0, first))};`);
    const stores = members.map((member, i): FieldStore => {
      const { name } = member;
      const statement = (object: string, value: string): string =>
        isPlainName(name)
          ? `${object}.${name}=${value};`
          : `${this.external(defineOwn)}(${object},${this.external(name)},${value});`;
      return { condition: mayBeLeftOut(member) ? `f${i}!==undefined` : "", value: `f${i}`, statement };
    });
    genStores(this, o, stores.slice(first));
    this.line(`${o}=${checked(o, true)};}`);
    return o;
  }

  /**
   * Compiles the generated source to a function that decodes one message. Returns `undefined` if one of its types has
   * more members than {@link maxMembersPerFunction}, or too much code.
   *
   * @param helpers the source of the wire format's helper functions
   * @param body statements that read the message between the positions `p` and `end` into the variable `v`
   */
  compile(helpers: string, body: string): CompiledDecoder | undefined {
    if (this.isTooLong) return undefined;
    const { functions } = this;
    const [usesBudget, usesView] = ["Q-=", "V.get"].map((use) => functions.some((text) => text.includes(use)));
    const [view, budget] = [viewOf, budgetFor].map((value) => this.external(value));
    return runProgram(
      this,
      `var B,V,H=0,P=0,Q=0,E=0,G=0,views=false;
${helpers}
${textReader(this)}
${functions.join("\n")}
function read(bytes,given,p,end,copy){
B=bytes;V=given${usesView ? `||${view}(B)` : ""};E=end;views=copy;sb=k=0;${usesBudget ? `Q=${budget}(end-p);` : ""}
${body}
B=V=0;
return v;
}
${this.#usesDefaults ? guardedRead : "return read;"}`,
    );
  }
}
