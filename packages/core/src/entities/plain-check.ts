/*
 * Finds out whether a message has neither an entity nor, if they are dropped, unknown fields. Nearly all messages pass.
 * Tested in plain-check.test.ts.
 */
import type { Schema } from "@pipit/codec";
import { childrenOf, runProgram, Source, unknownKey } from "@pipit/codec/internal";
import { type Fields, isObject } from "../support/objects.ts";
import { hasToJson } from "./to-json.ts";

/** Whether a value is known to need no conversion. False is always safe. */
export type PlainCheck = (value: unknown, depthLeft: number) => boolean;

/** Where the objects of a type can have further objects. It is compact, since a rare type's data is not in the CPU's cache. */
export interface Nesting {
  /** Whether only a conversion can tell what such an object contains. */
  isOpaque: boolean;
  /** Whether the object must lack `$unknown`. */
  lacksUnknown: boolean;
  readonly fields: { readonly name: string; readonly nesting: Nesting }[];
  items: Nesting | undefined;
  /** For a union's cases that can hold an object. A case without a nesting is never plain. */
  cases: Map<unknown, Nesting | undefined> | undefined;
}

const flat: Nesting = /* @__PURE__ */ createNesting();

/** Describes a type for {@link isPlain} and {@link compilePlainCheck}. */
export function nestingOf(
  schema: Schema,
  dropsUnknownFields: boolean,
  known: Map<Schema, Nesting> = new Map(),
): Nesting {
  const inner = (child: Schema): Nesting => nestingOf(child, dropsUnknownFields, known);
  if (typeof schema === "string") return { ...createNesting(), isOpaque: true };
  if (schema.type === "nullable") return inner(schema.of);
  const lacksUnknown = dropsUnknownFields && schema.type === "struct" && schema.strict === true;
  if (!lacksUnknown && schema.type !== "union" && !childrenOf(schema).some(mayBeEntity)) return flat;
  const found = known.get(schema);
  if (found !== undefined) return found;
  const nesting = { ...createNesting(), lacksUnknown };
  known.set(schema, nesting);
  if (schema.type === "struct") {
    for (const { name, of } of schema.fields) if (mayBeEntity(of)) nesting.fields.push({ name, nesting: inner(of) });
  } else if (schema.type === "union") {
    nesting.cases = new Map();
    for (const { tag, of } of schema.of) {
      if (dropsUnknownFields && tag === unknownKey) nesting.cases.set(tag, undefined);
      else if (mayBeEntity(of)) nesting.cases.set(tag, inner(of));
    }
  } else if (schema.type === "array") nesting.items = inner(schema.of);
  else nesting.isOpaque = true;
  return nesting;
}

function createNesting(): Nesting {
  return { isOpaque: false, lacksUnknown: false, fields: [], items: undefined, cases: undefined };
}

/** The {@link PlainCheck} that all types share. */
export function isPlain(nesting: Nesting, value: unknown, depthLeft: number): boolean {
  if (!isObject(value)) return true;
  if (depthLeft <= 0 || nesting.isOpaque || hasToJson(value)) return false;
  const { fields, items, cases } = nesting;
  const object = value as Fields;
  if (nesting.lacksUnknown && object[unknownKey] !== undefined) return false;
  for (const field of fields) if (!isPlain(field.nesting, object[field.name], depthLeft - 1)) return false;
  if (cases?.has(object["type"]) === true) {
    const chosen = cases.get(object["type"]);
    return chosen !== undefined && isPlain(chosen, object["value"], depthLeft - 1);
  }
  if (items === undefined) return true;
  if (!Array.isArray(value)) return false;
  for (let i = 0; i < value.length; i++) if (!isPlain(items, value[i], depthLeft - 1)) return false;
  return true;
}

/** Generates {@link isPlain} for one type, whose fields V8 then reads several times as fast. Needs `new Function`. */
export function compilePlainCheck(root: Nesting): PlainCheck {
  const source = new Source();
  const names = new Map<Nesting, string>();

  /** The condition that the value of `expression` is plain. */
  function conditionOf(nesting: Nesting, expression: string): string {
    return `${functionOf(nesting)}(${expression},d-1)`;
  }

  function functionOf(nesting: Nesting): string {
    // Each use of the shared one gets a function, because V8 records the types that a function has seen.
    const known = nesting === flat ? undefined : names.get(nesting);
    if (known !== undefined) return known;
    const name = source.newName();
    names.set(nesting, name);
    const isEntity = `typeof v.toJSON==="function"&&${source.external(hasToJson)}(v)`;
    const start = `if(typeof v!=="object"||v===null)return true;if(d<=0||${isEntity})return false;`;
    const members = membersOf(nesting);
    source.functions.push(`function ${name}(v,d){${start}${members}}`);
    return name;
  }

  /** The statements that return whether the members of the object `v` are plain. */
  function membersOf({ isOpaque, lacksUnknown, fields, items, cases }: Nesting): string {
    if (isOpaque) return "return false";
    if (cases !== undefined) {
      const branches = Array.from(
        cases,
        ([tag, chosen]) => `case ${JSON.stringify(tag)}:return ${chosen ? conditionOf(chosen, "v.value") : "false"};`,
      );
      return `switch(v.type){${branches.join("")}}return true`;
    }
    if (items !== undefined) {
      const loop = `for(let i=0;i<v.length;i++)if(!${conditionOf(items, "v[i]")})return false;`;
      return `if(!Array.isArray(v))return false;${loop}return true`;
    }
    const conditions = fields.map(({ name, nesting }) => conditionOf(nesting, `v[${JSON.stringify(name)}]`));
    return `return ${[lacksUnknown ? `v.${unknownKey}===undefined` : "true", ...conditions].join("&&")}`;
  }

  const result = conditionOf(root, "v");
  return runProgram(source, `${source.functions.join("\n")}\nreturn (v,d)=>${result}`);
}

/** Whether a value of the type is an object whose `toJSON` applies. */
export function mayBeEntity(schema: Schema): boolean {
  if (typeof schema === "string") return schema === "any";
  if (schema.type === "nullable") return mayBeEntity(schema.of);
  return schema.type !== "enumeration" && schema.type !== "typedArray" && schema.type !== "ref";
}
