import { contentOf, type Fields, isObject, isPlainObject, isSameValue } from "./same-value.ts";
import { dataOf, hasFields } from "./sendable-part.ts";

/**
 * A value of a message as an encoder sees it, to which fields of the original entity can be added. An entity that occurs
 * in several places has a copy for each, so a field is added only where the schema requires it.
 */
export class EntityCopy {
  readonly #value: unknown;
  readonly #data: unknown;
  readonly #entity: unknown;
  /** This value in the `toJSON` results of the entities that a parent's `toJSON` has replaced with plain data. */
  readonly #masked: unknown[];
  readonly #members = new Map<unknown, EntityCopy>();

  /** @param source what `value` was made from, since a parent's `toJSON` may turn nested entities into plain data */
  constructor(value: unknown, source: unknown = value, masked: readonly unknown[] = []) {
    this.#value = value;
    this.#data = dataOf(value);
    this.#entity = isPlainObject(value) || Array.isArray(value) ? source : value;
    this.#masked = this.#entity === value ? [...masked] : [...masked, dataOf(this.#entity)];
  }

  /** The copy of a field, an element or a `Map`'s value; undefined if there is none. */
  member(key: unknown): EntityCopy | undefined {
    const known = this.#members.get(key);
    if (known !== undefined) return known;
    const value = encodedMember(this.#data, key);
    if (value === undefined) return undefined;
    const member = new EntityCopy(value, isObject(value) ? this.#sourceOf(key, value) : value, this.#masksOf(key));
    this.#members.set(key, member);
    return member;
  }

  /** Adds a field from the entity, unless the copy has it or a `toJSON` masks it. Returns whether it did. */
  add(key: unknown): boolean {
    if (!hasFields(this.#data) || this.member(key) !== undefined) return false;
    const value = entityMember(this.#entity, key);
    if (value === undefined || typeof value === "function") return false;
    if (this.#masksOf(key).some((mask) => !isSameValue(mask, dataOf(value)))) return false;
    this.#members.set(key, new EntityCopy(value));
    return true;
  }

  /** Removes a field that was added. */
  remove(key: unknown): void {
    this.#members.delete(key);
  }

  /** Returns the value with the added fields, at any depth. */
  build(): unknown {
    if (this.#members.size === 0) return this.#value;
    const data = this.#data as object;
    const members = Array.from(this.#members, ([key, member]) => [key, member.build()] as const);
    if (data instanceof Map) return new Map([...data, ...members]);
    if (Array.isArray(data)) return Object.assign([...data], Object.fromEntries(members));
    const fields = Object.entries(data).filter(([key]) => key !== "toJSON");
    return Object.fromEntries([...fields, ...members]);
  }

  #masksOf(key: unknown): unknown[] {
    return this.#masked.map((data) => dataOf(encodedMember(data, key))).filter((mask) => mask !== undefined);
  }

  #sourceOf(key: unknown, value: object): unknown {
    if (this.#entity === this.#data) return value;
    const source = entityMember(this.#entity, key);
    if (!Array.isArray(this.#data)) return source;
    // `toJSON` may have sorted or filtered the array, and an element must never get the fields of another.
    const isComplete = Array.isArray(this.#entity) && this.#entity.length === this.#data.length;
    return isComplete && isSameRecord(value, dataOf(source)) ? source : value;
  }
}

function encodedMember(data: unknown, key: unknown): unknown {
  if (data instanceof Map) return data.get(key);
  const isEncoded = isObject(data) && Object.prototype.propertyIsEnumerable.call(data, key as string);
  return isEncoded ? (data as Fields)[key as string] : undefined;
}

function entityMember(entity: unknown, key: unknown): unknown {
  if (entity instanceof Map) return entity.get(key);
  return isObject(entity) && !((key as string) in Object.prototype) ? (entity as Fields)[key as string] : undefined;
}

/** Whether two array elements have the same MongoDB `_id`, or else agree in all the fields that both have. */
function isSameRecord(element: object, source: unknown): boolean {
  if (!isObject(source)) return false;
  // The elements of a nested array are compared when they are reached.
  if (Array.isArray(element)) return Array.isArray(source);
  const [first, second] = [contentOf(element), contentOf(source)];
  const shared = Object.keys(first).filter((key) => key in second);
  const keys = shared.includes("_id") ? ["_id"] : shared;
  return keys.length > 0 && keys.every((key) => isSameValue(dataOf(first[key]), dataOf(second[key])));
}
