/*
 * Zod 4 keeps the schema that a getter or `z.lazy()` returns. If that function makes a new schema at every level, each new
 * path in a request leaves schemas behind for the life of the process. So the parts that all requests have reached are
 * counted together. The count reads a part before Zod does, and refuses a request that needs one too many.
 *
 * Only the parts of a *copy* count: of an object inside another with the same field names, or of a lazy schema inside
 * another with the same source text. So a schema that is merely large has no limit.
 */
import type { StandardSchemaV1 } from "@pipit/codec";
import type { MaybeZodSchema } from "@pipit/codec/internal";

/** The heap limit that admits one part. A part takes 2 kB since Zod 4.6, and up to 14 kB before; its bounded copy as much. */
const heapBytesPerPart = 16 * 1024;
const heapBytesPerPartBefore46 = 64 * 1024;

/** Ends the count of a request that needs more parts than its schema may keep. */
export class TooManyParts extends Error {
  readonly maxParts: number;

  constructor(maxParts: number) {
    super("Too many parts");
    this.maxParts = maxParts;
  }
}

/** An object or lazy schema, with those around it on the path by which it was first reached. */
interface Owner {
  readonly signature: string;
  readonly outer: Owner | undefined;
  readonly isCopy: boolean;
}

/** The parts of one Zod 4 schema that requests have reached. */
export class KeptParts {
  readonly maxParts: number;
  /** The parts that belong to copies. */
  count = 0;
  readonly #owners = new WeakMap<object, Owner | undefined>();
  readonly #read = new WeakSet<object>();

  constructor(maxParts: number) {
    this.maxParts = maxParts;
  }

  /** Call it before reading a part. @throws TooManyParts if that could make further copies, and there is no room */
  assertReadable(part: object): void {
    if (this.count > this.maxParts && this.#owners.get(part)?.isCopy === true && !this.#read.has(part))
      throw new TooManyParts(this.maxParts);
  }

  /** Counts the children of a part that has been read. `fields` are those of an object or tuple. */
  add(part: object, fields: object | undefined, children: readonly object[]): void {
    if (this.#read.has(part)) return;
    this.#read.add(part);
    const outer = this.#owners.get(part);
    const getter = (part as MaybeZodSchema)._zod?.def["getter"];
    const signature = typeof getter === "function" ? String(getter) : fields && Object.keys(fields).join();
    const owner = signature === undefined ? outer : { signature, outer, isCopy: isInside(outer, signature) };
    for (const child of children) {
      if (this.#owners.has(child) || this.#read.has(child)) continue;
      this.#owners.set(child, owner);
      if (owner?.isCopy !== true) continue;
      // A getter has made its object with all fields, which cannot be read without calling the next getters.
      this.count += fields !== undefined && holdsObject(child) ? children.length : 1;
    }
  }
}

/** Whether a field's schema is an object, also inside wrappers, collections and unions. Calls no function of the user. */
function holdsObject(part: unknown): boolean {
  const def = (part as MaybeZodSchema | undefined)?._zod?.def;
  if (def === undefined) return false;
  return (
    def.type === "object" ||
    [def.innerType, def.element, def.valueType, def.in, ...(def.options ?? [])].some(holdsObject)
  );
}

function isInside(innermost: Owner | undefined, signature: string): boolean {
  for (let owner = innermost; owner !== undefined; owner = owner.outer) if (owner.signature === signature) return true;
  return false;
}

const partsOfSchemas = /* @__PURE__ */ new WeakMap<StandardSchemaV1, KeptParts>();

/** Returns the count of a schema's parts. Undefined for libraries that keep no result of a lazy schema. */
export function keptPartsOf(schema: StandardSchemaV1, heapBytes: number): KeptParts | undefined {
  const { _zod } = schema as { readonly _zod?: { readonly version?: { readonly minor: number } } };
  let parts = partsOfSchemas.get(schema);
  if (parts === undefined && _zod !== undefined) {
    const bytesPerPart = (_zod.version?.minor ?? 0) >= 6 ? heapBytesPerPart : heapBytesPerPartBefore46;
    partsOfSchemas.set(schema, (parts = new KeptParts(Math.floor(heapBytes / bytesPerPart))));
  }
  return parts;
}
