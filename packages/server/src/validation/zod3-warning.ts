/*
 * Zod 3 has no way to stop early, and with a refinement it holds a promise for every item, so Pipit can only warn.
 */
import type { MaybeZodSchema, Zod3Definition } from "@pipit/codec/internal";
import type { Method } from "@pipit/core";
import { emitWarning, methodPath } from "@pipit/core/internal";

/** The issues of an invalid list of this size take about 40 MB for each required field of its items. */
const maxSafeBytes = 128 * 1024;

/** Ends the search in an endless schema. */
const maxParts = 1000;

/** The option that holds the members of each kind of collection. */
const memberOptions: Readonly<Record<string, string>> = {
  ZodArray: "type",
  ZodTuple: "rest",
  ZodSet: "valueType",
  ZodMap: "valueType",
  ZodRecord: "valueType",
  ZodObject: "catchall",
};

let hasWarned = false;

/** Warns, once per process, if one invalid request of a method can exhaust the heap in Zod 3. */
export function warnOfZod3Collections(method: Method, maxRequestBytes: number): void {
  // A schema in `checked()` is not searched, because its codec may already have rejected every invalid item.
  if (hasWarned || maxRequestBytes <= maxSafeBytes || !hasCollection(method.request)) return;
  hasWarned = true;
  emitWarning(
    `One large invalid request to ${methodPath(method)} can exhaust the heap, because Zod 3 collects an issue for every ` +
      `item of a list or record, also beyond its .max(). Upgrade to Zod 4, or set limits.maxReceiveMessageBytes to at ` +
      `most ${maxSafeBytes}. See docs/validation-rules.md`,
  );
}

function hasCollection(schema: unknown): boolean {
  const parts = new Set([schema]);
  try {
    for (const part of parts) {
      const def = definitionOf(part);
      if (def === undefined) continue;
      if (checksEachMember(def)) return true;
      if (parts.size < maxParts) for (const inner of partsOf(def)) parts.add(inner);
    }
  } catch {
    // The function of a lazy schema may need a module that is still loading.
  }
  return false;
}

function checksEachMember(def: Zod3Definition): boolean {
  let member = definitionOf(def[memberOptions[def.typeName ?? ""] ?? ""]);
  while (member?.typeName === "ZodOptional" || member?.typeName === "ZodNullable")
    member = definitionOf(member["innerType"]);
  // An object without a catchall has `ZodNever`.
  return member !== undefined && !["ZodAny", "ZodUnknown", "ZodCatch", "ZodNever"].includes(member.typeName ?? "");
}

function partsOf(def: Zod3Definition): unknown[] {
  // The first step of a pipe or of `z.preprocess()` may limit a list before its items are checked.
  if (def.typeName === "ZodPipeline") return [def["in"]];
  if ((def.effect as { readonly type?: unknown } | undefined)?.type === "preprocess") return [];
  return [...Object.values(def).flat(), def.getter?.(), ...Object.values(def.shape?.() ?? {})];
}

function definitionOf(part: unknown): Zod3Definition | undefined {
  const schema = part as MaybeZodSchema | null | undefined;
  return schema?._zod === undefined ? schema?._def : undefined;
}
