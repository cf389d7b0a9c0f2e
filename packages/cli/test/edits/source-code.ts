/** Turns the model into contracts, by way of source code that a failure can print. */
import { inspect } from "node:util";
import { compileFunction } from "node:vm";
import type { Method } from "@pipit/core";
import * as p from "pipit";
import * as z from "zod";
import { defaultOf, fallbackOf, type Field, type Library, type Type, type Union, valuesOf } from "./model.ts";

/** The message of a method that has the edited type. An `item` is the reply of a server stream. */
export type Part = "request" | "reply" | "error" | "item";

const other = "p.struct({ ok: p.bool })";
const methods: Readonly<Record<Part, (type: string) => string>> = {
  request: (type) => `p.unary(${type}, ${other})`,
  reply: (type) => `p.unary(${other}, ${type})`,
  error: (type) => `p.unary(${other}, ${other}, { errors: { refused: ${type} } })`,
  item: (type) => `p.serverStream(${other}, ${type})`,
};

export function methodOf(type: Type, library: Library, part: Part): Method {
  return compileFunction(`return ${methods[part](sourceOf(type, library))}`, ["p", "z"])(p, z) as Method;
}

export function sourceOf(type: Type, library: Library): string {
  if (library === "checked") return `p.checked(${codecSource(type)}, ${zodSource(type, false)})`;
  return library === "codec" ? codecSource(type) : zodSource(type, true);
}

export function literal(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(literal).join(", ")}]`;
  if (value instanceof Date) return `new Date(${value.getTime()})`;
  if (value instanceof Uint8Array) return `Uint8Array.of(${value.join()})`;
  return inspect(value, { depth: null, breakLength: Infinity, compact: true });
}

function codecSource(type: Type): string {
  if (type.kind === "leaf") return String(type.codec);
  if (type.kind === "wrapper") return String(type.codec).replace("$", () => codecSource(type.of));
  if (type.kind === "enum") {
    const fallback = fallbackOf(type);
    return `p.enumeration(${literal(valuesOf(type))}${fallback ? `, ${literal({ fallback })}` : ""})`;
  }
  if (type.kind === "union") {
    const cases = type.members.map(({ name, of }) => `${name}: ${codecSource(of)}`).join(", ");
    if (!type.hasFallback) return `p.union({ ${cases} })`;
    return `p.union({ ${cases}, other: p.struct({}) }, { fallback: { type: "other", value: {} } })`;
  }
  const fields = type.members.map((field) => `${field.name}: ${codecField(field)}`).join(", ");
  const renamed = type.members.filter(({ aliases }) => aliases.length > 0).map(({ name, aliases }) => [name, aliases]);
  if (renamed.length > 0) return `p.struct({ ${fields} }, ${literal({ aliases: Object.fromEntries(renamed) })})`;
  return `p.${type.mode === "strictObject" ? "message" : "struct"}({ ${fields} })`;
}

function codecField(field: Field): string {
  const [of, value] = [codecSource(field.of), defaultOf(field)];
  return {
    required: of,
    optional: `p.optional(${of})`,
    default: `p.optional(${of}${value === undefined ? "" : `, { default: ${literal(value)} }`})`,
    nullable: `p.nullable(${of})`,
    nullish: `p.optional(p.nullable(${of}))`,
  }[field.presence];
}

/** @param catches whether the schema applies an enum's fallback, which the codec of `checked` does itself */
function zodSource(type: Type, catches: boolean, tag = ""): string {
  if (type.kind === "leaf") return String(type.zod);
  if (type.kind === "wrapper") return String(type.zod).replace("$", () => zodSource(type.of, catches));
  if (type.kind === "union") return zodUnion(type, catches);
  if (type.kind === "enum") {
    const fallback = catches && fallbackOf(type);
    return `z.enum(${literal(valuesOf(type))})${fallback ? `.catch("${fallback}")` : ""}`;
  }
  const fields = type.members.map((field) => `${field.name}: ${zodSource(field.of, catches)}${zodPresence(field)}`);
  return `z.${type.mode}({ ${tag}${fields.join(", ")} })`;
}

function zodUnion({ members, form }: Union, catches: boolean): string {
  const cases = members.map(({ name, of }) => {
    const tag = form === "untagged" ? "" : `type: z.literal("${name}"), `;
    return form === "nested" ? `z.object({ ${tag}value: ${zodSource(of, catches)} })` : zodSource(of, catches, tag);
  });
  return `${form === "untagged" ? "z.union(" : 'z.discriminatedUnion("type", '}[${cases.join(", ")}])`;
}

function zodPresence(field: Field): string {
  if (field.presence !== "default") return field.presence === "required" ? "" : `.${field.presence}()`;
  const value = defaultOf(field);
  return value === undefined ? ".optional()" : `.default(${literal(value)})`;
}
