/** The names that contracts get in a `.proto`, by Protobuf's style. */

/** `userName` is `user_name`. @throws Error if nothing of it can be a name */
export function snakeCase(name: string): string {
  const words = name.replaceAll(/([\p{Ll}\p{N}])(\p{Lu})|(\p{Lu})(?=\p{Lu}\p{Ll})/gu, "$1$3_$2");
  return checked(
    words
      .replaceAll(/[^\p{L}\p{N}]+/gu, "_")
      .replace(/^_+(?=\D)|_+$/g, "")
      .toLowerCase(),
    name,
  );
}

/** `paid` is `PAID`. */
export function upperCase(name: string): string {
  // Values have the enum's name before them, and may begin with a digit.
  return snakeCase(`x_${name}`).slice(2).toUpperCase();
}

/** `sayHello` and `say-hello` are `SayHello`. */
export function pascalCase(name: string): string {
  return checked(
    name.replaceAll(/(?:^|[^\p{L}\p{N}]+)(\p{L}|\p{N}|$)/gu, (_, first: string) => first.toUpperCase()),
    name,
  );
}

/** `lines` is `line`, which is what one of them is called. */
export function singular(name: string): string {
  return name.replace(/ies$/, "y").replace(/(?<!s)s$/, "");
}

function checked(result: string, name: string): string {
  if (/^[A-Za-z_]\w*$/.test(result)) return result;
  throw new Error(`${JSON.stringify(name)} can be no name in a .proto, which has letters from A to Z, digits and _`);
}
