import { partsOf } from "./guard-zod.ts";

/**
 * Zod 4's common kinds of schemas and checks that never wait for a promise, unless one of their parts does. The names with an
 * underscore are its comparisons, such as `min_length`.
 */
const syncKind =
  /_|^(string|number|bigint|boolean|date|null|any|unknown|never|literal|enum|object|array|tuple|record|map|set|union|optional|nullable|default|overwrite)$/;

/** Recursive schemas can be endless. */
const maxParts = 10_000;

interface Part {
  readonly _zod: { readonly def: Readonly<Record<string, unknown>> };
}

/** Whether a Zod 4 schema certainly validates synchronously: it has no refinement, transform or unknown part. */
export function isSyncZod(schema: object): boolean {
  const parts = new Set([schema as Part]);
  for (const { _zod } of parts) {
    const { def } = _zod;
    if (parts.size > maxParts || !syncKind.test((def["check"] ?? def["type"]) as string)) return false;
    for (const part of partsOf(def) as (Part | undefined)[]) if (part?._zod !== undefined) parts.add(part);
  }
  return true;
}
