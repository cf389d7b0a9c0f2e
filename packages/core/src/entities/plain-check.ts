// Tested in plain-check.test.ts.
import type { Schema } from "@pipit/codec";
import { childrenOf, runProgram, Source, unknownKey } from "@pipit/codec/internal";
import { hasToJson } from "./to-json.ts";

/** Whether a value is known to need no conversion. False is always safe. */
export type PlainCheck = (value: unknown, depthLeft: number) => boolean;

/**
 * Generates the code that finds out whether a message has neither an entity nor, if they are dropped, unknown fields.
 * Nearly all messages pass, and V8 reads their fields several times as fast here as in a walk that all types share.
 * Needs `new Function`.
 */
export function compilePlainCheck(root: Schema, dropsUnknownFields: boolean): PlainCheck {
  const source = new Source();
  const names = new Map<Schema, string>();

  /** The condition that the value of `expression`, which has the type `schema`, is plain. */
  function isPlain(schema: Schema, expression: string): string {
    if (typeof schema !== "string" && schema.type === "nullable") return isPlain(schema.of, expression);
    return mayBeEntity(schema) ? `${functionOf(schema)}(${expression},d-1)` : "true";
  }

  function functionOf(schema: Schema): string {
    const known = names.get(schema);
    if (known !== undefined) return known;
    const name = source.newName();
    names.set(schema, name);
    const isEntity = `typeof v.toJSON==="function"&&${source.external(hasToJson)}(v)`;
    const start = `if(typeof v!=="object"||v===null)return true;if(d<=0||${isEntity})return false;`;
    const members = membersOf(schema);
    source.functions.push(`function ${name}(v,d){${start}${members}}`);
    return name;
  }

  /** The statements that return whether the members of the object `v` are plain. */
  function membersOf(schema: Schema): string {
    if (typeof schema === "string") return "return false";
    if (schema.type === "struct") {
      const fields = schema.fields.map(({ name, of }) => isPlain(of, `v[${JSON.stringify(name)}]`));
      const isKnown = dropsUnknownFields && schema.strict === true ? `v.${unknownKey}===undefined` : "true";
      return `return ${[isKnown, ...fields].join("&&")}`;
    }
    if (schema.type === "union") {
      const cases = schema.of.map(({ tag, of }) => {
        const result = dropsUnknownFields && tag === unknownKey ? "false" : isPlain(of, "v.value");
        return `case ${JSON.stringify(tag)}:return ${result};`;
      });
      return `switch(v.type){${cases.join("")}}return true`;
    }
    if (!childrenOf(schema).some(mayBeEntity)) return "return true";
    if (schema.type !== "array") return "return false";
    const items = `for(let i=0;i<v.length;i++)if(!${isPlain(schema.of, "v[i]")})return false;`;
    return `if(!Array.isArray(v))return false;${items}return true`;
  }

  const result = isPlain(root, "v");
  return runProgram(source, `${source.functions.join("\n")}\nreturn (v,d)=>${result}`);
}

/** Whether a value of the type is an object whose `toJSON` applies. */
export function mayBeEntity(schema: Schema): boolean {
  if (typeof schema === "string") return schema === "any";
  if (schema.type === "nullable") return mayBeEntity(schema.of);
  return schema.type !== "enumeration" && schema.type !== "typedArray" && schema.type !== "ref";
}
