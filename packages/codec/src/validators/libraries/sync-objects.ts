/*
 * Zod 4 generates a parser for each object, but uses it only in its synchronous mode. One refinement puts a whole schema
 * into the other mode, which takes three times as long. So each object without a function of the user inside it is wrapped
 * in place, and changes the mode for itself. Results and errors of every parse stay the same.
 */
// Tested in packages/codec/test/zod-is-sync.test.ts.
import type { MaybeZodSchema, ZodInternals } from "./zod-internals.ts";
import { everyDefinition, isSyncZod } from "./zod-is-sync.ts";

const wrapped = /* @__PURE__ */ new WeakSet<ZodInternals>();

/** Makes the objects of a schema that never wait run in Zod's synchronous mode. Call it before they are guarded. */
export function runObjectsSynchronously(schema: MaybeZodSchema): void {
  if (schema._zod === undefined) return;
  const objects: MaybeZodSchema[] = [];
  const isFinite = everyDefinition(schema, (def, part) => {
    if (def["type"] === "object") objects.push(part);
    return true;
  });
  if (!isFinite) return;
  for (const object of objects) {
    const internals = object._zod;
    if (internals !== undefined && !wrapped.has(internals) && isSyncZod(object)) wrap(internals);
  }
}

function wrap(internals: ZodInternals): void {
  wrapped.add(internals);
  // Without checks, `run` is `parse`, which Zod replaces with a faster one in its first run.
  const run = internals.run === internals.parse ? undefined : internals.run;
  const wrapper: ZodInternals["run"] = (payload, context) =>
    (run ?? internals.parse).call(internals, payload, context.async ? { ...context, async: false } : context);
  Reflect.set(internals, "run", Object.assign(wrapper, internals.run));
}
