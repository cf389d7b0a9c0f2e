import { defineOwn } from "../engine/own-properties.ts";
import { mayBeLeftOut, type MemberBase } from "./members.ts";
import { isPlainName, type Source } from "../engine/source.ts";

/** Adds the statements that put a value together of its members in `f0`, `f1` …, and returns the expression for it. */
export function assemble(source: Source, form: "object" | "tuple" | "value", members: readonly MemberBase[]): string {
  if (form === "value") return "f0";
  if (form === "tuple") return `[${members.map((_, i) => `f${i}`).join()}]`;
  const literal = (count: number): string => {
    const properties = members.slice(0, count).map(({ name }, i) => {
      return `${isPlainName(name) ? name : `[${source.external(name)}]`}:f${i}`;
    });
    return `{${properties.join()}}`;
  };
  const first = members.findIndex(mayBeLeftOut);
  if (first < 0) return literal(members.length);
  const o = source.name();
  // If all members are there, one literal makes the object: V8 stores properties that are added later in separate memory.
  const all = members.flatMap((member, i) => (mayBeLeftOut(member) ? [`f${i}!==undefined`] : [])).join("&&");
  source.line(`let ${o};if(${all})${o}=${literal(members.length)};else{${o}=${literal(first)};`);
  members.slice(first).forEach((member, k) => {
    const f = `f${first + k}`;
    const { name } = member;
    const set = isPlainName(name)
      ? `${o}.${name}=${f};`
      : `${source.external(defineOwn)}(${o},${source.external(name)},${f});`;
    source.line(mayBeLeftOut(member) ? `if(${f}!==undefined)${set}` : set);
  });
  source.line("}");
  return o;
}
