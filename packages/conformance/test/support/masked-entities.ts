/*
 * Random trees of entities whose `toJSON` methods omit, overwrite and replace data, with reply schemas that ask for it.
 * Every value is unique, so a text search shows whether it has reached a caller.
 */
import * as fc from "fast-check";
import { z } from "zod";

const columns = ["name", "email", "card"] as const;
const edits = ["keep", "keep", "omit", "mask", "null"] as const;
const conversions = ["pass", "copy", "omit", "summarize", "drop grandchild", "mask", "mask deep", "add"] as const;
const replacements = ["another _id", "placeholder", "blank", "another entity", "null"] as const;
const demands = ["absent", "absent", "optional", "required", "nullable"] as const;

type Fields = Record<string, unknown>;

/** Describes an entity, its children, and the schema for them. */
export interface Blueprint {
  /**
   * A `document` has getters for its columns, as in Mongoose and Sequelize. A `view` stores them, but its `toJSON`
   * returns an instance that has getters for them.
   */
  readonly style: "literal" | "instance" | "document" | "view";
  readonly hasId: boolean;
  /** What the entity's `toJSON` does to each column. */
  readonly edits: readonly (typeof edits)[number][];
  /** How the schema asks for each column, and last for the virtual `url`. */
  readonly demands: readonly (typeof demands)[number][];
  readonly wrapper: "none" | "union" | "refinement";
  readonly child: Relation | undefined;
}

interface Relation {
  readonly blueprint: Blueprint;
  readonly container: "none" | "list" | "reversed list";
  /** What the parent's `toJSON` does to each child. */
  readonly treatment: (typeof conversions)[number] | (typeof replacements)[number];
}

/** Trees with `depth` levels of children. */
export function blueprints(depth: number): fc.Arbitrary<Blueprint> {
  const relation = (): fc.Arbitrary<Relation> =>
    fc.record({
      blueprint: fc.oneof(blueprints(0), blueprints(depth - 1)),
      container: fc.constantFrom("none", "none", "list", "reversed list"),
      treatment: fc.constantFrom(...conversions, ...replacements),
    });
  return fc.record({
    style: fc.constantFrom("literal", "instance", "document", "view"),
    hasId: fc.boolean(),
    edits: fc.array(fc.constantFrom(...edits), { minLength: 3, maxLength: 3 }),
    demands: fc.array(fc.constantFrom(...demands), { minLength: 4, maxLength: 4 }),
    wrapper: fc.constantFrom("none", "none", "union", "refinement"),
    child: depth === 0 ? fc.constant(undefined) : relation(),
  });
}

/** The reply schema of a blueprint. */
export function schemaOf({ demands: wanted, wrapper, child }: Blueprint): z.ZodType {
  const text = z.string();
  const types = { optional: text.nullish(), required: text, nullable: text.nullable() };
  const shape: Record<string, z.ZodType> = {};
  [...columns, "url"].forEach((key, i) => {
    const demand = wanted[i] ?? "absent";
    if (demand !== "absent") shape[key] = types[demand];
  });
  if (child !== undefined) {
    const element = schemaOf(child.blueprint).nullable();
    shape["child"] = child.container === "none" ? element : z.array(element);
  }
  const object = z.object(shape);
  if (wrapper === "union") return z.union([object.extend({ card: text }), object]);
  if (wrapper === "none") return object;
  return object.extend({ email: text.nullish() }).refine(({ email }) => email !== undefined, { path: ["email"] });
}

/** Builds entities, and records the values that must not reach a caller. */
export class EntityFactory {
  /** The values that a `toJSON` overwrites, and all values of the objects that one replaces. */
  readonly secrets: Set<string> = new Set();
  readonly #values: string[] = [];

  /** Returns a new entity. */
  build(blueprint: Blueprint): Fields {
    const row: Fields = blueprint.hasId ? { _id: this.#unique() } : {};
    const overrides: Fields = {};
    columns.forEach((key, i) => {
      row[key] = this.#unique();
      const edit = blueprint.edits[i];
      if (edit === "mask" || edit === "null") this.secrets.add(row[key] as string);
      if (edit !== "keep") overrides[key] = edit === "omit" ? undefined : edit === "null" ? null : this.#unique();
    });
    if (blueprint.child !== undefined) [row["child"], overrides["child"]] = this.#relation(blueprint.child);
    const toJSON = (): Fields => definedFields({ ...row, ...overrides });
    const url = this.#unique();
    if (blueprint.style === "literal") return { ...row, url, toJSON };
    if (blueprint.style === "view") return { ...row, url, toJSON: () => viewOf(toJSON()) };
    const getters = blueprint.style === "document" ? { ...row, url } : { url };
    const prototype = { toJSON };
    for (const [key, value] of Object.entries(getters)) Object.defineProperty(prototype, key, { get: () => value });
    return Object.assign(Object.create(prototype) as Fields, blueprint.style === "instance" ? row : {});
  }

  /** Returns the children, and what their parent's `toJSON` shows of them. */
  #relation(relation: Relation): [stored: unknown, shown: unknown] {
    if (relation.container === "none") return this.#child(relation);
    const children = [this.#child(relation), this.#child(relation)];
    const shown = children.map(([, form]) => form);
    return [children.map(([child]) => child), relation.container === "list" ? shown : shown.reverse()];
  }

  #child({ blueprint, treatment }: Relation): [stored: Fields, shown: unknown] {
    const first = this.#values.length;
    const child = this.build(treatment === "another _id" ? { ...blueprint, hasId: true } : blueprint);
    const isReplaced = replacements.some((replacement) => replacement === treatment);
    if (isReplaced) for (const value of this.#values.slice(first)) this.secrets.add(value);
    const copy = JSON.parse(JSON.stringify(child)) as Fields;
    // This replacement shows the name on purpose, so that only its `_id` differs.
    if (treatment === "another _id") this.secrets.delete(copy["name"] as string);
    const mask = (form: Fields): Fields => {
      if (typeof form["email"] === "string") this.secrets.add(form["email"]);
      return { ...form, email: this.#unique() };
    };
    const forms: Record<Relation["treatment"], () => unknown> = {
      pass: () => child,
      copy: () => copy,
      omit: () => undefined,
      summarize: () => definedFields({ _id: copy["_id"], name: copy["name"] }),
      "drop grandchild": () => definedFields({ ...copy, child: undefined }),
      mask: () => mask(definedFields({ ...copy, card: undefined })),
      "mask deep": () => (isFields(copy["child"]) ? { ...copy, child: mask(copy["child"]) } : copy),
      add: () => ({ ...copy, rank: this.#unique() }),
      "another _id": () => definedFields({ _id: this.#unique(), name: copy["name"] }),
      placeholder: () => ({ name: this.#unique(), card: null }),
      // A child that shows no value cannot be told from its copy.
      blank: () => (Object.keys(copy).length > 0 ? {} : null),
      "another entity": () => this.build(blueprint),
      null: () => null,
    };
    return [child, forms[treatment]()];
  }

  #unique(): string {
    const value = `<${this.#values.length}>`;
    this.#values.push(value);
    return value;
  }
}

/** An instance with the same fields, whose columns are getters of its class. */
function viewOf(fields: Fields): Fields {
  const getters = Object.fromEntries(columns.map((key) => [key, { get: () => fields[key] }]));
  const stored = Object.entries(fields).filter(([key]) => !(key in getters));
  return Object.assign(Object.create(Object.defineProperties({}, getters)) as Fields, Object.fromEntries(stored));
}

function definedFields(fields: Fields): Fields {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined));
}

function isFields(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
