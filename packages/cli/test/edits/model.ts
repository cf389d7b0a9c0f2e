/** Message types as plain data. Unlike a check, the model knows that a renamed member is still the same member. */

/** What a contract is written with. `checked` has a codec and a Zod schema. */
export type Library = "codec" | "zod" | "checked";

export type Type = Leaf | Enum | Wrapper | Struct | Union;

/** The source code of a type, for the libraries that have it. */
export interface Sources {
  readonly codec?: string;
  readonly zod?: string;
  /** Set if the codec alone has more values than are drawn, so that it needs its Zod schema. */
  readonly needsZod?: true;
}

export interface Leaf extends Sources {
  readonly kind: "leaf";
  /** Includes the type's zero and its bounds. */
  readonly values: readonly unknown[];
  /** For an open enumeration: the number that each name stands for. */
  readonly numbers?: Readonly<Record<string, number>>;
  /** For a numeric enum, whose values are numbers: the name that each number stands for. */
  readonly names?: readonly string[];
}

/** A field, a case of a union, or a value of an enum. Its `id` survives a rename. */
export interface Member {
  readonly id: number;
  name: string;
}

export interface Enum {
  readonly kind: "enum";
  readonly members: Member[];
  fallbackId: number | undefined;
}

/** A type around one other type, for which its sources have a `$`. */
export interface Wrapper extends Sources {
  readonly kind: "wrapper";
  /** A value is a collection of inner values, or `either` an inner value or one of `others`. */
  readonly form: "list" | "record" | "map" | "either";
  /** The lengths of a list. */
  readonly lengths?: readonly number[];
  /** Values that may take the place of an inner value. */
  readonly others?: readonly unknown[];
  of: Type;
}

export interface Struct {
  readonly kind: "struct";
  readonly members: Field[];
  mode: "object" | "strictObject" | "looseObject";
}

export interface Field extends Member {
  presence: "required" | "optional" | "default" | "nullable" | "nullish";
  /** Selects the default among the values of the type. */
  defaultIndex: number;
  aliases: readonly string[];
  of: Type;
}

export interface Union {
  readonly kind: "union";
  readonly members: Case[];
  /** A value is `{ type, value }`, or a case's fields with a `type`, or those fields alone. */
  readonly form: "nested" | "tagged" | "untagged";
  hasFallback: boolean;
}

export interface Case extends Member {
  readonly of: Struct;
}

/** Lists a type and all types within it. */
export function typesIn(type: Type): Type[] {
  if (type.kind === "leaf" || type.kind === "enum") return [type];
  return [type, ...(type.kind === "wrapper" ? [type] : type.members).flatMap(({ of }) => typesIn(of))];
}

/** The values of a leaf or an enum. Empty for other types. */
export function valuesOf(type: Type): readonly unknown[] {
  return type.kind === "leaf" ? type.values : type.kind === "enum" ? type.members.map(({ name }) => name) : [];
}

export function fallbackOf({ members, fallbackId }: Enum): string | undefined {
  return members.find(({ id }) => id === fallbackId)?.name;
}

/** Only leaves, enums, lists and records get a default. Other fields with the presence `default` are just optional. */
export function defaultOf({ presence, of, defaultIndex }: Field): unknown {
  if (presence !== "default") return undefined;
  if (of.kind !== "wrapper") return valuesOf(of)[defaultIndex % valuesOf(of).length];
  if (of.lengths?.includes(0)) return valuesOf(of.of).slice(0, defaultIndex % 2);
  return of.form === "record" ? {} : undefined;
}
