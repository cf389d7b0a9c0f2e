/** Converts the names in a contract to the naming style of an IDL. */

/** A field or an enum value in an IDL file. */
export interface Numbered {
  readonly name: string;
  readonly number: number;
}

/** Converts `userName` to `user_name`. @throws Error if the result is not a valid identifier */
export function snakeCase(name: string): string {
  const words = name.replaceAll(/([\p{Ll}\p{N}])(\p{Lu})|(\p{Lu})(?=\p{Lu}\p{Ll})/gu, "$1$3_$2");
  const joined = words.replaceAll(/[^\p{L}\p{N}]+/gu, "_").replace(/^_+(?=\D)|_+$/g, "");
  return checked(joined.toLowerCase(), name);
}

/** Converts `inStock` to `IN_STOCK`. */
export function upperCase(name: string): string {
  // An enum value may start with a digit, because the enum's name is prepended to it.
  return snakeCase(`x_${name}`).slice(2).toUpperCase();
}

/** Converts `sayHello` and `say-hello` to `SayHello`. */
export function pascalCase(name: string): string {
  const joined = name.replaceAll(/(?:^|[^\p{L}\p{N}]+)(\p{L}|\p{N}|$)/gu, (_, first: string) => first.toUpperCase());
  return checked(joined, name);
}

/** Converts `lines` to `line`, to name the element type of a list. */
export function singular(name: string): string {
  return name.replace(/ies$/, "y").replace(/(?<!s)s$/, "") || name;
}

/** The error for a name that cannot be converted to an IDL identifier. */
export function invalidName(name: string): Error {
  return new Error(`Cannot export the name ${JSON.stringify(name)}: identifiers must match [A-Za-z_][A-Za-z0-9_]*`);
}

function checked(result: string, name: string): string {
  if (/^[A-Za-z_]\w*$/.test(result)) return result;
  throw invalidName(name);
}
