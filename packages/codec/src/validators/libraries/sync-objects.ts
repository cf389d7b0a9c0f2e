/*
 * Zod 4 generates a parser for each object, but uses it only in its synchronous mode. One refinement puts a whole schema
 * into the other mode, which takes three times as long. So each object without a function of the user inside it is wrapped
 * in place, and changes the mode for itself. Results and errors of every parse stay the same.
 */
// Tested in packages/codec/test/zod-is-sync.test.ts.
import { guardZod, isGuarded } from "./guard-zod.ts";
import type { MaybeZodSchema, ZodInternals } from "./zod-internals.ts";
import { everyDefinition, isSyncZod } from "./zod-is-sync.ts";

/** Makes the objects of a schema that never wait run in Zod's synchronous mode. Skips those that are guarded already. */
export function runObjectsSynchronously(schema: MaybeZodSchema): void {
  if (schema._zod === undefined) return;
  const objects: MaybeZodSchema[] = [];
  const isFinite = everyDefinition(schema, (def, part) => {
    if (def["type"] === "object") objects.push(part);
    return true;
  });
  if (!isFinite) return;
  for (const object of objects) {
    if (object._zod === undefined || isGuarded(object) || !isSyncZod(object)) continue;
    wrap(object._zod);
    // The guard recognizes a waiting validation by its context, which the wrapper replaces. So it must be the outer one.
    guardZod(object);
  }
}

function wrap(internals: ZodInternals): void {
  // Without checks, `run` is `parse`, which Zod replaces with a faster one in its first run.
  const run = internals.run === internals.parse ? undefined : internals.run;
  const wrapper: ZodInternals["run"] = (payload, context) =>
    (run ?? internals.parse).call(internals, payload, context.async ? { ...context, async: false } : context);
  Reflect.set(internals, "run", Object.assign(wrapper, internals.run));
}
