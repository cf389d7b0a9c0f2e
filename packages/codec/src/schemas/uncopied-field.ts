/** Finds a renamed or moved field that a conversion has not copied. Tested in test/migrated.test.ts. */
import { fieldSegment } from "../bytes/codec-error.ts";
import { childrenOf, type Schema } from "../engine/schema.ts";
import { unknownKey } from "../engine/unknown-keys.ts";
import { recordPairs } from "../engine/values.ts";
import { getOwn } from "../support/own-properties.ts";

type Struct = Extract<Schema, { type: "struct" }>;
type Fields = Record<string, unknown>;

/** The paths of a value that the new version would drop, and of a new field that may be meant for it. */
export interface UncopiedField {
  readonly dropped: string;
  readonly unset: string;
}

/** A field of the object at the path `owner`. */
interface Place {
  readonly owner: string;
  readonly name: string;
  readonly kind: string;
}

/**
 * Returns a function that examines a valid value of `now`. It reports a field of `old` that `now` lacks, if the value
 * has it only under that name, and omits a new field of its kind in the same object or with the same name. Both schemas
 * are type graphs.
 */
export function uncopiedFieldFinder(old: Schema, now: Schema): (value: unknown) => UncopiedField | undefined {
  const oldStructs = structsIn(old);
  return (root) => {
    const dropped: Place[] = [];
    const unset: Place[] = [];

    function visitStruct(value: Fields, type: Struct, before: Schema | undefined, owner: string): void {
      const undeclared = Object.keys(value).filter(
        (name) => name !== unknownKey && !hasField(type, name) && value[name] !== undefined,
      );
      // An object that the conversion has moved or created has no counterpart at its path.
      const sources = isStruct(before)
        ? [before]
        : oldStructs.filter((struct) => undeclared.some((name) => hasField(struct, name)));
      const isNew = (name: string): boolean =>
        sources.length === 0 || sources.some((struct) => !hasField(struct, name));
      for (const { name, of } of sources.flatMap(({ fields }) => fields)) {
        if (!undeclared.includes(name)) continue;
        const isCopied = type.fields.some((field) => isNew(field.name) && Object.is(value[field.name], value[name]));
        if (!isCopied) dropped.push({ owner, name, kind: kindOf(of) });
      }
      for (const { name, of } of type.fields) {
        if (!(name in value) && name !== unknownKey && isNew(name)) unset.push({ owner, name, kind: kindOf(of) });
        const counterpart = isStruct(before) ? before.fields.find((field) => field.name === name)?.of : undefined;
        visit(getOwn(value, name), of, counterpart, owner + fieldSegment(name));
      }
    }

    function visit(value: unknown, type: Schema | undefined, oldType: Schema | undefined, path: string): void {
      if (typeof value !== "object" || value === null || typeof type !== "object") return;
      const before = typeof oldType === "object" && oldType.type === "nullable" ? oldType.of : oldType;
      const visitChild = (child: unknown, index: number, segment: string): void =>
        visit(child, childrenOf(type)[index], before && childrenOf(before)[index], path + segment);
      switch (type.type) {
        case "struct":
          return visitStruct(value as Fields, type, before, path);
        case "nullable":
          return visit(value, type.of, before, path);
        case "union": {
          const { type: tag, value: payload } = value as Fields;
          return visit(payload, caseOf(type, tag), caseOf(before, tag), `${path}.value`);
        }
        case "array":
        case "set":
        case "tuple":
          return [...(value as Iterable<unknown>)].forEach((item, i) =>
            visitChild(item, type.type === "tuple" ? i : 0, `[${i}]`),
          );
        case "map":
          return [...(value as Map<unknown, unknown>)].forEach((entry, i) =>
            entry.forEach((part, side) => visitChild(part, side, `[${i}][${side}]`)),
          );
        case "record": {
          const [keys, items] = recordPairs(value);
          return keys.forEach((key, i) => visitChild(items[i], 0, fieldSegment(key)));
        }
        default:
      }
    }

    visit(root, now, old, "$");
    if (dropped.length === 0) return undefined;
    const byOwner = new Map(unset.map((field) => [`${field.kind} ${field.owner}`, field]));
    const byName = new Map(unset.map((field) => [`${field.kind} ${field.name}`, field]));
    for (const field of dropped) {
      const target = byName.get(`${field.kind} ${field.name}`) ?? byOwner.get(`${field.kind} ${field.owner}`);
      if (target !== undefined) return { dropped: pathOf(field), unset: pathOf(target) };
    }
    return undefined;
  };
}

/** What a rename keeps of a type, even if it also widens a number or allows `null`. */
function kindOf(type: Schema): string {
  if (typeof type === "string") return /^(?:[uif]\d+|u?int)$/.test(type) ? "number" : type;
  return type.type === "nullable" ? kindOf(type.of) : type.type;
}

function structsIn(root: Schema): Struct[] {
  const types = new Set([root]);
  for (const type of types) for (const child of childrenOf(type)) types.add(child);
  return [...types].filter(isStruct);
}

function isStruct(type: Schema | undefined): type is Struct {
  return typeof type === "object" && type.type === "struct";
}

function hasField({ fields }: Struct, name: string): boolean {
  return fields.some((field) => field.name === name);
}

function caseOf(type: Schema | undefined, tag: unknown): Schema | undefined {
  return typeof type === "object" && type.type === "union" ? type.of.find((one) => one.tag === tag)?.of : undefined;
}

function pathOf({ owner, name }: Place): string {
  return owner + fieldSegment(name);
}
