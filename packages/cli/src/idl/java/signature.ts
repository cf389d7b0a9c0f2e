/** Parses descriptors and generic signatures: https://docs.oracle.com/javase/specs/jvms/se21/html/jvms-4.html */

/** A Java type. An array has the name `[]`, and its element type as the only argument. */
export interface JavaType {
  /** The binary name of a class, such as `org.acme.User$Name`, a primitive type, or a type variable. */
  readonly name: string;
  readonly args: readonly JavaType[];
  readonly isVariable?: true;
}

/** The generic signature of a class, field or method. */
export interface Signature {
  /** The first bound of each type parameter, by name. */
  readonly variables: ReadonlyMap<string, JavaType>;
  readonly parameters: readonly JavaType[];
  /** A field's type; a class's superclass and interfaces; or a method's return type and exceptions. */
  readonly types: readonly [JavaType, ...JavaType[]];
}

export const objectType: JavaType = { name: "java.lang.Object", args: [] };

const primitives = "B:byte C:char D:double F:float I:int J:long S:short V:void Z:boolean";
const primitiveNames = new Map(primitives.split(" ").map((pair) => [pair.charAt(0), pair.slice(2)]));
const maxDepth = 32;

/** Parses a signature or descriptor. `? extends T` becomes `T`, other wildcards `Object`. @throws Error if malformed */
export function parseSignature(text: string): Signature {
  let pos = 0;
  const fail = (): never => {
    throw new Error(`the signature ${JSON.stringify(text.slice(0, 200))} is malformed`);
  };
  const skip = (char: string): boolean => text[pos] === char && ++pos > 0;
  const identifier = (): string => {
    const start = pos;
    while (!".;[<>:".includes(text.charAt(pos))) pos++;
    return pos > start ? text.slice(start, pos).replaceAll("/", ".") : fail();
  };
  const list = <T>(open: string, close: string, item: () => T): T[] => {
    const items: T[] = [];
    if (skip(open)) while (!skip(close)) items.push(item());
    return items;
  };
  const type = (depth = 0): JavaType => {
    if (depth > maxDepth) fail();
    if (skip("[")) return { name: "[]", args: [type(depth + 1)] };
    if (skip("+") || skip("^")) return type(depth + 1);
    if (skip("*") || (skip("-") && type(depth + 1))) return objectType;
    const letter = text.charAt(pos++);
    if (letter !== "L" && letter !== "T") return { name: primitiveNames.get(letter) ?? fail(), args: [] };
    let name = identifier();
    let args = list("<", ">", () => type(depth + 1));
    while (skip(".")) [name, args] = [`${name}$${identifier()}`, list("<", ">", () => type(depth + 1))];
    if (!skip(";")) fail();
    return letter === "T" ? { name, args, isVariable: true } : { name, args };
  };
  const variables = list("<", ">", (): [string, JavaType] => {
    const name = identifier();
    const bounds: JavaType[] = [];
    while (skip(":")) if (text[pos] !== ":") bounds.push(type());
    return [name, bounds[0] ?? fail()];
  });
  const parameters = list("(", ")", type);
  const types: [JavaType, ...JavaType[]] = [type()];
  while (pos < text.length) types.push(type());
  return { variables: new Map(variables), parameters, types };
}

/** Formats a type as Java source, such as `java.util.List<int[]>`. `nameOf` can shorten the class names. */
export function typeText({ name, args }: JavaType, nameOf: (name: string) => string = String): string {
  const inner = args.map((arg) => typeText(arg, nameOf)).join(", ");
  return name === "[]" ? `${inner}[]` : nameOf(name) + (inner === "" ? "" : `<${inner}>`);
}

/** Returns a class name without its package and enclosing classes. */
export function simpleName(name: string): string {
  return name.split(/[.$]/).findLast((part) => part !== "") ?? name;
}

/** Removes the type arguments from a type. */
export function erase({ name, args }: JavaType): JavaType {
  return { name, args: name === "[]" ? args.map(erase) : [] };
}

/**
 * Replaces the type variables of a signature with `args`, and those without an argument with their bound.
 *
 * @param outer resolves the variables of the enclosing class, for a method
 */
export function resolver(
  { variables }: Signature,
  args: readonly JavaType[],
  outer: (type: JavaType) => JavaType = () => objectType,
): (type: JavaType) => JavaType {
  const given = new Map([...variables.keys()].map((name, i) => [name, args[i] ?? objectType]));
  // `isBound` ends the recursion of bounds such as `T extends Comparable<T>`.
  const resolve = (type: JavaType, isBound = false): JavaType => {
    if (type.isVariable !== true) return { name: type.name, args: type.args.map((arg) => resolve(arg, isBound)) };
    const arg = given.get(type.name);
    if (arg === undefined) return outer(type);
    return arg.name !== objectType.name || isBound ? arg : resolve(variables.get(type.name) as JavaType, true);
  };
  return (type) => truncate(resolve(type), { left: maxParts });
}

/** Limits the size of types that grow without end, as in `class Nested<T> { Nested<List<T>> next; }`. */
const maxParts = 12;

function truncate(type: JavaType, budget: { left: number }): JavaType {
  if (--budget.left < 0) return objectType;
  return { name: type.name, args: type.args.map((arg) => truncate(arg, budget)) };
}
