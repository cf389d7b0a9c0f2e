/*
 * Zod's `abortEarly` does not stop in a record, or at a failed check such as `.min(1)`, so a large request can cause
 * millions of issues or promises. Such a request is therefore validated by a private copy of its schema, and the
 * application's own schema stays as it is, and as fast.
 *
 * Only collections, intersections, cycles, `superRefine` and the schemas around them are copied. stand-ins.ts has the
 * parts that the copies get in place of the real ones.
 */
import { guardZod, skipGuard, type ZodDefinition, type ZodInternals, type ZodSchema } from "@pipit/codec/internal";
import { cycleEdge, inFrames, leftSide, limitedCheck, member, minorOf, rightSide, type Target } from "./stand-ins.ts";

type Changes = Record<string, unknown>;

/** The options of a definition that hold the schema of any number of members. */
const memberOptions: readonly string[] = ["element", "rest", "keyType", "valueType", "catchall"];
/** The options of a definition that hold a fixed number of parts. */
const partOptions: readonly string[] = ["innerType", "in", "out", "options", "items", "left", "right"];
/** The kinds of schemas that, without checks, only test a value's type. */
const primitives: readonly string[] = ["string", "number", "bigint", "boolean"];

const copies = /* @__PURE__ */ new WeakMap<ZodSchema, ZodSchema>();
/** The schemas that are being copied. */
const open = /* @__PURE__ */ new Set<ZodSchema>();

/**
 * Returns a Zod 4 schema that accepts the same values as `schema`, with the same outputs, but that stops at too many
 * issues.
 *
 * @param isAsync whether the schema will run in Zod's asynchronous mode
 */
export function boundedCopy<Schema extends ZodSchema>(schema: Schema, isAsync: boolean): Schema {
  const copy = copyOf(schema);
  if (isAsync) guardZod(copy);
  return copy as Schema;
}

function copyOf(schema: ZodSchema): ZodSchema {
  let copy = copies.get(schema);
  if (copy === undefined) {
    open.add(schema);
    try {
      copy = createCopy(schema);
    } catch {
      // A schema with unknown internals validates as it is, without a bound.
      copy = schema;
    }
    open.delete(schema);
    copies.set(schema, copy);
  }
  return copy;
}

function createCopy(schema: ZodSchema): ZodSchema {
  const changes = copiedParts(schema._zod);
  if (schema._zod.def.type === "lazy") return copyOfLazy(schema, changes);
  const members = standInsOf(schema._zod);
  if (Object.keys(members).length === 0) return Object.keys(changes).length === 0 ? schema : clone(schema, changes);
  // The first clone runs the checks. A second one parses, because a schema replaces its own `parse` in its first run.
  return withParse(clone(schema, changes), inFrames(clone(schema, { ...changes, ...members })._zod));
}

/** The edge replaces Zod's own `parse` and its guard, which leaves room on the stack for the other stand-ins. */
function copyOfLazy(schema: ZodSchema, changes: Changes): ZodSchema {
  const target = targetOf(schema, () => schema._zod.innerType as ZodSchema);
  const lazy = withParse(clone(schema, changes), cycleEdge(target)._zod.run);
  return lazy._zod.run === lazy._zod.parse ? skipGuard(lazy) : lazy;
}

function withParse(copy: ZodSchema, parse: ZodInternals["run"]): ZodSchema {
  const { _zod: internals } = copy;
  internals.parse = parse;
  if ((internals.def.checks ?? []).length === 0) internals.run = parse;
  return copy;
}

function clone(schema: ZodSchema, changes: Changes): ZodSchema {
  const { def, constr } = schema._zod;
  // Descriptors keep `defaultValue` a getter.
  const descriptors = { ...Object.getOwnPropertyDescriptors(def), ...Object.getOwnPropertyDescriptors(changes) };
  const copy = new constr(Object.defineProperties({}, descriptors) as ZodDefinition);
  // An error map may look up the metadata of an issue's schema.
  copy._zod.parent = schema;
  return copy;
}

/** The options of a definition whose checks or fixed parts need a copy. */
function copiedParts(internals: ZodInternals): Changes {
  const { def } = internals;
  const changes: Changes = {};
  if (def.checks?.some(isSuperRefine) === true)
    changes["checks"] = def.checks.map((check) => (isSuperRefine(check) ? limitedCheck(check) : check));
  for (const option of partOptions) {
    const parts = [def[option]].flat().filter(isSchema);
    const copied = parts.map(copyOfPart);
    if (copied.some((copy, i) => copy !== parts[i])) changes[option] = Array.isArray(def[option]) ? copied : copied[0];
  }
  if (def.type === "object") {
    const shape: Record<PropertyKey, unknown> = { ...def.shape };
    for (const key of Reflect.ownKeys(shape)) {
      const field = shape[key];
      if (isSchema(field) && (shape[key] = copyOfPart(field)) !== field) changes["shape"] = shape;
    }
  }
  return changes;
}

function copyOfPart(schema: ZodSchema): ZodSchema {
  return open.has(schema) || hasUnreadShape(schema._zod.def) ? cycleEdge(targetOf(schema)) : copyOf(schema);
}

function targetOf(schema: ZodSchema, content = (): ZodSchema => schema): Target {
  return { schema, copy: (isAsync) => boundedCopy(content(), isAsync)._zod };
}

/** The getters of a shape may create new schemas without end, so only a value that needs them may cause their call. */
function hasUnreadShape(def: ZodDefinition): boolean {
  const isGetter = (owner: object, key: PropertyKey): boolean =>
    "get" in (Object.getOwnPropertyDescriptor(owner, key) ?? {});
  const shape = (): object => def.shape ?? {};
  return isGetter(def, "shape") || Reflect.ownKeys(shape()).some((key) => isGetter(shape(), key));
}

/** The stand-ins for the members of a collection, or the sides of an intersection, by their option. */
function standInsOf(internals: ZodInternals): Changes {
  const { def } = internals;
  const { type, left, right } = def;
  const minor = minorOf(internals);
  // Zod 4.7 joins the sides in linear time, and older releases by other rules.
  if (type === "intersection" && isSchema(left) && isSchema(right) && minor === 6)
    return { left: leftSide(targetOf(left)), right: rightSide(targetOf(right)) };
  const standIns: Changes = {};
  const stopsAtWrongType = minor >= 6 && type === "array";
  for (const option of memberOptions) {
    const schema = def[option];
    if (isSchema(schema) && needsStandIn(schema._zod.def, option, stopsAtWrongType))
      standIns[option] = member(targetOf(schema), type, option, minor);
  }
  return standIns;
}

/** Whether Zod alone may collect an issue for each member. A stand-in would double the time for a list of plain numbers. */
function needsStandIn({ type, check, checks = [] }: ZodDefinition, option: string, stopsAtWrongType: boolean): boolean {
  if (check !== undefined || checks.length > 0) return true;
  // The unknown keys of a strict object share one issue.
  if (type === "any" || type === "unknown" || (type === "never" && option === "catchall")) return false;
  return !stopsAtWrongType || !primitives.includes(type);
}

/** Whether a check is a function that adds any number of issues itself, as that of `superRefine` or `check` does. */
function isSuperRefine({ _zod: { def } }: ZodSchema): boolean {
  return def.check === "custom" && def["fn"] === undefined;
}

function isSchema(value: unknown): value is ZodSchema {
  return (value as Partial<ZodSchema> | null | undefined)?._zod?.def !== undefined;
}
