/*
 * Zod 4 keeps the schema that a getter or `z.lazy()` returns. If such a function makes a new schema at every level,
 * each new path in a request leaves schemas behind for the life of the process. So a request of such a schema is followed
 * through its parts before anything else reads them, and is refused if it needs more new parts than the heap allows.
 */
// Tested in test/stress/memory/validation/growing-schemas.long.test.ts.
import type { MaybeZodSchema } from "@pipit/codec/internal";
import { RpcError } from "../../errors/rpc-error.ts";
import { getOrInsert } from "../../support/get-or-insert.ts";
import { isObject } from "../../support/objects.ts";
import { generationOf, type Lineage, weightOfCopy } from "../endless-schema.ts";
import { describeRun, partsInside, regionInside } from "./running-parts.ts";
import { heapStatistics } from "#heap";

/** The heap limit that admits one part. A part takes up to 2 kB since Zod 4.6, and up to 14 kB before. */
const [heapBytesPerPart, heapBytesPerPartBefore46] = [8 * 1024, 64 * 1024];
/** The parts nearest to the root are not counted, so that no caller can make shallow requests fail. */
const freeParts = 1000;

/** A schema is endless if a copy has this many generations, or its copies together have this weight. */
const maxCopyWeight = 5000;
const maxGenerations = 7;

const tooManyCopies =
  "The request schema has getters or z.lazy() that make new schemas at every level, which Zod keeps for good, and the " +
  "server's heap allows no more. Refer to a constant, as in const Filter = z.lazy(() => z.object({ not: Filter.optional() }))";

/** The parts that get a field of a part's value, each of its members, and the value itself. */
interface Links {
  readonly fields: ReadonlyMap<string, object>;
  readonly members: readonly object[];
  readonly same: readonly object[];
}

const linksOfParts = /* @__PURE__ */ new WeakMap<object, Links>();
const multiplying = /* @__PURE__ */ new WeakMap<object, boolean>();
const freePartsOfSchemas = /* @__PURE__ */ new WeakMap<object, ReadonlySet<object>>();
/** The heap limit that the counted parts of all schemas need. */
let neededBytes = 0;

/**
 * Counts the parts that a request adds to a schema for which {@link multipliesItself} holds.
 *
 * @throws RpcError `resource_exhausted` if there is no room for them
 */
export function admitCopies(schema: object, request: unknown): void {
  if (!isObject(request)) return;
  const free = getOrInsert(freePartsOfSchemas, schema, () => freePartsOf(schema));
  follow(request, [schema], free);
}

function freePartsOf(schema: object): ReadonlySet<object> {
  const parts = new Set([schema]);
  for (const part of parts) {
    if (parts.size >= freeParts) break;
    const { fields, members, same } = linksOf(part, true);
    for (const inner of [...fields.values(), ...members, ...same]) parts.add(inner);
  }
  return parts;
}

function follow(value: object, given: readonly object[], free: ReadonlySet<object>): void {
  const parts = new Set(given);
  const links: Links[] = [];
  for (const part of parts) {
    const own = linksOf(part, free.has(part));
    links.push(own);
    for (const same of own.same) parts.add(same);
  }
  const members = links.flatMap((own) => own.members);
  const visit = (member: unknown, name?: string): void => {
    if (!isObject(member)) return;
    const inner = name === undefined ? members : [...members, ...links.flatMap(({ fields }) => fields.get(name) ?? [])];
    if (inner.length > 0) follow(member, inner, free);
  };
  if (Array.isArray(value) || value instanceof Set) for (const item of value) visit(item);
  else if (value instanceof Map) for (const entry of value) entry.forEach((side) => visit(side));
  else if (!ArrayBuffer.isView(value)) for (const name in value) visit(value[name as never], name);
}

function linksOf(part: object, isFree: boolean): Links {
  const known = linksOfParts.get(part);
  if (known !== undefined) return known;
  const { isContainer, isCollection, minor } = describeRun(part);
  if (isContainer && !isFree) {
    if (neededBytes > heapStatistics().limitBytes) throw new RpcError("resource_exhausted", tooManyCopies);
    // Each container inside may be a copy with as many parts. It cannot be read without calling the next getters.
    const { steps, ends } = regionInside(part);
    const count = (steps + ends.length) * Math.max(1, ends.length);
    neededBytes += count * (minor < 6 ? heapBytesPerPartBefore46 : heapBytesPerPart);
  }
  const { fields, others } = partsInside(part);
  const links = { fields: new Map(fields), members: isCollection ? others : [], same: isCollection ? [] : others };
  linksOfParts.set(part, links);
  return links;
}

/**
 * Whether a schema of Zod 4 makes a copy of itself at each level. A search through such a schema must end early,
 * since it makes the parts that it reads.
 */
export function multipliesItself(schema: object): boolean {
  return getOrInsert(multiplying, schema, () => hasManyCopies(schema));
}

function hasManyCopies(schema: object): boolean {
  const found = new Map<object, Omit<Lineage, "signature">>();
  if ("_zod" in schema) found.set(schema, { field: "", outer: undefined });
  let weight = 0;
  for (const [part, { field, outer }] of found) {
    try {
      const lineage = { field, signature: signatureOf(part), isLazy: describeRun(part).kind === "lazy", outer };
      const generation = generationOf(lineage);
      const { fields, others } = partsInside(part);
      // The search makes the copies that it visits, so it must end sooner if they are wide.
      if ((weight += weightOfCopy(generation) * Math.max(1, fields.length)) > maxCopyWeight) return true;
      if (generation >= maxGenerations) return true;
      const nameOf = (index: number): string => (others.length === 1 ? field : `${field.split("|")[0]}|${index}`);
      for (const [name, inner] of [...fields, ...others.map((other, i) => [nameOf(i), other] as const)])
        if (!found.has(inner)) found.set(inner, { field: name, outer: lineage });
    } catch {
      // The part refers to a later declaration.
    }
  }
  return false;
}

/** The field names of an object, or the source text of a lazy schema's function if that makes a new schema. */
function signatureOf({ _zod }: MaybeZodSchema): string | undefined {
  const getter = _zod?.def["getter"];
  if (typeof getter === "function") return getter() === _zod?.innerType ? undefined : String(getter);
  return _zod?.def.shape && Object.keys(_zod.def.shape).join();
}
