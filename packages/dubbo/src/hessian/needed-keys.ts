/*
 * Hessian has no `undefined`, so such a property is omitted. A field that accepts `undefined` and `null` but needs
 * its key, such as `z.unknown()`, is sent as `null`. Tested in packages/dubbo/test/sent-values.test.ts.
 */
import { setOwn, type ValidatorInput } from "@pipit/codec/internal";
import { copyObject, type DeclaredShape, mapObjects } from "./map-objects.ts";

/** Ends the search in a validator whose getters create new schemas endlessly. */
const maxParts = 2000;

/** Whether a validator may have a field that needs its key. Most have none, so their messages need no search. */
export function mayNeedKeys(input: ValidatorInput): boolean {
  const parts = new Set([input]);
  for (const part of parts) {
    if (isSentAsNull(part) || parts.size > maxParts) return true;
    const { objects, items } = part;
    for (const fields of objects) for (const field of fields().values()) parts.add(field);
    for (const item of items) parts.add(item());
  }
  return false;
}

/** Returns a message with `null` in each `undefined` property whose key its validator needs. @throws Fault */
export function withNeededKeys(message: unknown, input: ValidatorInput): unknown {
  return mapObjects(message, input, (object, shapes) => {
    const needed = Object.keys(object).filter((key) => object[key] === undefined && isNeeded(key, shapes));
    if (needed.length === 0) return object;
    const copy = copyObject(object);
    for (const key of needed) setOwn(copy, key, null);
    return copy;
  });
}

/** In a union, every member with the field must need its key, because another would take `null` for a value. */
function isNeeded(key: string, shapes: readonly DeclaredShape[]): boolean {
  const fields = shapes.flatMap((shape) => shape.get(key) ?? []);
  return fields.length > 0 && fields.every(isSentAsNull);
}

function isSentAsNull({ needsKey, acceptsNull, isOpen }: ValidatorInput): boolean {
  return needsKey === true && (acceptsNull === true || isOpen === true);
}
