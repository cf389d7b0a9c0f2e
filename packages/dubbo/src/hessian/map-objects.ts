// Tested in packages/dubbo/test/generic-calls.test.ts and packages/dubbo/test/sent-values.test.ts.
import { classNameOf, enterValue, opaqueInput, setOwn, type ValidatorInput } from "@pipit/codec/internal";

type Properties = Record<string, unknown>;

/** The fields that a validator declares for an object. */
export type DeclaredShape = ReadonlyMap<string, ValidatorInput>;

/** Returns `object`, or a changed copy. `shapes` has one entry for each member of a union, and none for an unknown type. */
type Replacer = (object: Properties, shapes: readonly DeclaredShape[]) => Properties;

const [anyObject] = opaqueInput.objects;

/**
 * Replaces the objects of a message, outer ones first, and skips the fields that its validator does not declare. Copies
 * only what changes, since the caller owns a request, and a reply may have one object in several places.
 *
 * @throws Fault if the message contains itself
 */
export function mapObjects(message: unknown, input: ValidatorInput, replace: Replacer): unknown {
  const ancestors: unknown[] = [];

  function visit(value: unknown, inputs: readonly ValidatorInput[]): unknown {
    if (typeof value !== "object" || value === null || inputs.length === 0) return value;
    enterValue(ancestors, value);
    const objects = [...new Set(inputs.flatMap((one) => one.objects))];
    const items = [...new Set(inputs.flatMap((one) => one.items))].map((read) => read());
    if (objects.some((one) => one === anyObject)) items.push(opaqueInput);
    const shapes = objects.filter((one) => one !== anyObject).map((read) => read());
    const result =
      classNameOf(value) === "Object" ? visitObject(value as Properties, shapes, items) : visitCollection(value, items);
    ancestors.pop();
    return result;
  }

  function visitObject(given: Properties, shapes: readonly DeclaredShape[], items: readonly ValidatorInput[]): object {
    let object = replace(given, shapes);
    for (const [key, member] of Object.entries(object)) {
      if (typeof member !== "object") continue;
      const replaced = visit(member, [...shapes.flatMap((fields) => fields.get(key) ?? []), ...items]);
      if (replaced === member) continue;
      if (object === given) object = copyObject(given);
      setOwn(object, key, replaced);
    }
    return object;
  }

  function visitCollection(value: object, inputs: readonly ValidatorInput[]): object {
    if (!(Array.isArray(value) || value instanceof Set || value instanceof Map)) return value;
    const given: readonly unknown[] = [...value.values()];
    const items = given.map((item) => visit(item, inputs));
    if (items.every((item, i) => Object.is(item, given[i]))) return value;
    if (value instanceof Map) return new Map([...value.keys()].map((key, i) => [key, items[i]]));
    return value instanceof Set ? new Set(items) : items;
  }

  return visit(message, [input]);
}

/** Copies an object's properties, including the non-enumerable `class` of an object from a generic reply. */
export function copyObject(object: Properties): Properties {
  const copy = { ...object };
  const hidden = Object.getOwnPropertyDescriptor(object, "class");
  return hidden?.enumerable === false ? Object.defineProperty(copy, "class", hidden) : copy;
}
