import * as z from "zod";
import { typeOf } from "./messages.ts";

/** Derives a Zod schema from an example value, and compiles it, as Zod advises for speed. */
export function zodOf<T>(sample: T): z.ZodType<T, T> {
  const leaves = { string: z.string(), number: z.number(), boolean: z.boolean() };
  return z.compile(typeOf<z.ZodType>(sample, { leaves, array: z.array, object: z.object }), { strict: true }) as never;
}
