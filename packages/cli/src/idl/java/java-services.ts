/** Reads Java interfaces from jars and class folders, and maps their methods to contract methods. */
import { extname } from "node:path";
import { maxDeclaredErrors } from "@pipit/core/internal";
import { isFolder } from "../../support/paths.ts";
import { UsageError } from "../../support/usage-error.ts";
import { type ImportOptions, int64Codecs } from "../contract-writer.ts";
import { Access, type Member } from "./class-file.ts";
import { ClassPath, wildcard } from "./class-path.ts";
import { type Declared, isException, isJdkClass, JavaTypes, type CodecShape } from "./java-types.ts";
import { erase, type JavaType, objectType, resolver, simpleName, typeText } from "./signature.ts";

/** A contract method for a Java method. An undefined request or response has no value. */
export interface JavaMethod {
  readonly kind: "unary" | "serverStream" | "bidi";
  readonly request: CodecShape | undefined;
  readonly response: CodecShape | undefined;
  readonly errors: ReadonlyMap<string, Declared>;
  /** The name and erased parameter types that identify the method in a call, such as `find(java.util.List)`. */
  readonly signature: string;
  readonly comment: string;
}

/** The methods of each interface by their names in the contract, and the classes that they use. */
export interface JavaServices {
  readonly services: ReadonlyMap<string, ReadonlyMap<string, JavaMethod>>;
  readonly declared: readonly Declared[];
}

/** A method of an interface, with the type variables of its superinterfaces resolved. */
interface Resolved {
  readonly member: Member;
  readonly parameters: readonly JavaType[];
  readonly result: JavaType;
  readonly exceptions: readonly JavaType[];
}

const future = /^java\.util\.concurrent\.(?:CompletableFuture|CompletionStage|Future)$/;
const streamObserver = "org.apache.dubbo.common.stream.StreamObserver";

/** Whether a command's argument is a jar, a war, a folder or `lib/*`. */
export function isClassPath(input: string): boolean {
  return /^\.[jw]ar$/i.test(extname(input)) || wildcard.test(input) || isFolder(input);
}

/**
 * Reads the interfaces among `inputs` from the jars and folders among them. The exception classes among them become
 * declared errors of every method.
 *
 * @throws Error that names the interfaces or classes that are missing
 */
export function readServices(
  inputs: readonly string[],
  { int64 = "bigint", onWarning }: Pick<ImportOptions, "int64" | "onWarning">,
): JavaServices {
  const isPath = (input: string): boolean => isClassPath(input) || /[\\/]/.test(input);
  const classes = new ClassPath(inputs.filter(isPath));
  const names = inputs.filter((input) => !isPath(input)).map((given) => binaryName(classes, given));
  const unchecked = names.filter((name) => isException(classes, name)).map((name) => ({ name, args: [] }));
  const others = names.filter((name) => !isException(classes, name));
  const interfaces = (others.length === 0 ? [""] : others).map((name) => findInterface(classes, name));
  const read = (withSubclasses: boolean): JavaServices & Pick<JavaTypes, "missing"> => {
    const types = new JavaTypes(classes, int64Codecs[int64], withSubclasses);
    const services = new Map(
      interfaces.map((name) => [name, contractMethods(types, name, methodsOf(classes, types, name, unchecked))]),
    );
    types.complete();
    return { services, declared: [...types.declared.values()], missing: types.missing };
  };
  const { missing, ...java } = read(true);
  // A library's subclass may refer to an optional dependency. Java needs that only if the subclass is used.
  if (missing.size > 0) assertNoneMissing(classes, read(false).missing);
  if (missing.size > 0) onWarning?.(`Only subclasses use these missing classes, which stay untyped:${listOf(missing)}`);
  for (const { message } of classes.malformed.values()) onWarning?.(`${message}. The class is skipped`);
  return java;
}

function assertNoneMissing({ malformed }: ClassPath, missing: ReadonlyMap<string, string>): void {
  for (const [name, error] of malformed) if (missing.has(name)) throw error;
  const fix = "Add the jars that contain them to the command. `mvn dependency:copy-dependencies` collects them";
  if (missing.size > 0) throw new Error(`These classes are missing:${listOf(missing)}\n${fix}`);
}

function listOf(missing: ReadonlyMap<string, string>): string {
  return Array.from(missing, ([name, usedBy]) => `\n  ${name} (${usedBy})`).join("");
}

/** Returns the binary name of a class. A nested class may be given with a dot instead of `$`. */
function binaryName(classes: ClassPath, given: string): string {
  return (classes.get(given) ?? classes.get(given.replace(/\.(?=[^.]*$)/, "$$")))?.name ?? given;
}

/** @throws UsageError that lists the interfaces, unless `given` is one */
function findInterface(classes: ClassPath, given: string): string {
  const file = classes.get(given);
  if (classes.malformed.has(given)) throw classes.malformed.get(given) as Error;
  if (file !== undefined && file.flags & Access.interface) return file.name;
  // Without its superclass, an exception cannot be recognized.
  const parents = [...classes.supertypes({ name: given, args: [] }).keys()].slice(1);
  const missing = parents.filter((name) => !isJdkClass(name) && classes.get(name) === undefined);
  assertNoneMissing(classes, new Map(missing.map((name) => [name, `a supertype of ${given}`])));
  const all = classes.all().filter(({ flags, methods }) => flags & Access.interface && methods.length > 0);
  const similar = all.filter(({ name }) => name.toLowerCase().includes(simpleName(given).toLowerCase()));
  const lines = (similar.length > 0 ? similar : all).slice(0, 30).map(({ name }) => `\n  ${name}`);
  if (given === "" && all.length === 0) throw new UsageError("Found no Java interface, .proto file or .thrift file");
  const problem =
    given === ""
      ? "No interface is given"
      : `${given} is ${file ? "not an interface or exception" : "not in the jars"}`;
  throw new UsageError(
    `${problem}. Give the full name of an interface and its jar. Found:${lines.join("") || " none"}`,
  );
}

/** Lists the methods of an interface, including inherited ones that it does not override. All throw `unchecked`. */
function methodsOf(classes: ClassPath, types: JavaTypes, service: string, unchecked: readonly JavaType[]): Resolved[] {
  const methods = new Map<string, Resolved>();
  for (const { name, args } of classes.supertypes({ name: service, args: [] }).values()) {
    const file = types.find(name, `a superinterface of ${service}`);
    if (file === undefined) continue;
    for (const member of file.methods) {
      if ((member.flags & (Access.public | Access.static | Access.synthetic)) !== Access.public) continue;
      const resolve = resolver(member.signature, [], resolver(file.signature, args));
      const [result, ...thrown] = member.signature.types.map(resolve) as [JavaType, ...JavaType[]];
      const parameters = member.signature.parameters.map(resolve);
      const key = signatureOf(member.name, parameters);
      const exceptions = [...(thrown.length > 0 ? thrown : member.exceptions), ...unchecked];
      if (!methods.has(key)) methods.set(key, { member, parameters, result, exceptions });
    }
  }
  return [...methods.values()];
}

/**
 * Names the methods. Of several overloads, the one with the fewest parameters keeps the Java name, by which servers
 * find the others. The others are named after their parameter types: `findWithStringAndInt`.
 */
function contractMethods(types: JavaTypes, service: string, all: readonly Resolved[]): Map<string, JavaMethod> {
  const plain = new Map<string, Resolved>();
  for (const method of all.toSorted((a, b) => a.parameters.length - b.parameters.length)) {
    if (!plain.has(method.member.name)) plain.set(method.member.name, method);
  }
  const methods = new Map<string, JavaMethod>();
  for (const method of all) {
    const { name } = method.member;
    const keepsName = plain.get(name) === method;
    let key = keepsName ? name : `${name}With${method.parameters.map((type) => typeName(erase(type))).join("And")}`;
    if (/^(?:then|catch|finally|constructor|prototype|toJSON)$/.test(key)) key += "_";
    while (methods.has(key) || (plain.get(key) ?? method) !== method) key += "_";
    methods.set(key, contractMethod(types, `${service}.${name}`, method));
  }
  return methods;
}

function contractMethod(types: JavaTypes, usedBy: string, method: Resolved): JavaMethod {
  const { member, parameters, result, exceptions } = method;
  const observer = parameters.at(-1)?.name === streamObserver ? parameters.at(-1) : undefined;
  const isBidi = observer !== undefined && result.name === streamObserver;
  const given = isBidi ? [result.args[0] ?? objectType] : parameters.filter((type) => type !== observer);
  const reply =
    observer !== undefined || future.test(result.name) ? ((observer ?? result).args[0] ?? objectType) : result;
  const shapes = given.map((type) => types.shapeOf(type, usedBy));
  const errors = new Map<string, Declared>();
  const families = exceptions.map((type) => types.exceptionsOf(type, usedBy));
  // Subclasses that exceed the limit arrive as undeclared errors.
  const fits = new Set(families.flat()).size <= maxDeclaredErrors;
  for (const error of new Set(families.flatMap((family) => (fits ? family : family.slice(0, 1))))) {
    const name = simpleName(error.type.name).replace(/(?<=.)Exception$/, "");
    const key = name.replace(/^[A-Z]+(?![a-z])|^./, (start) => start.toLowerCase());
    errors.set(errors.has(key) ? error.type.name : key, error);
  }
  const text = (type: JavaType): string => typeText(type, simpleName);
  const list = parameters.map((type, i) => `${text(type)} ${member.parameterNames[i] ?? ""}`.trimEnd());
  return {
    kind: isBidi ? "bidi" : observer === undefined ? "unary" : "serverStream",
    request: shapes.length > 1 ? { codec: "tuple", of: shapes } : shapes[0],
    response: /^(?:void|java\.lang\.Void)$/.test(reply.name) ? undefined : types.shapeOf(reply, usedBy),
    errors,
    signature: signatureOf(member.name, isBidi ? given : member.descriptor.parameters.slice(0, given.length)),
    comment: `\`${text(result)} ${member.name}(${list.join(", ")})\`${member.isDeprecated ? "\n@deprecated" : ""}`,
  };
}

function signatureOf(name: string, parameters: readonly JavaType[]): string {
  return `${name}(${parameters.map((type) => typeText(erase(type))).join(", ")})`;
}

/** Returns a TypeScript name for a type, such as `UserPageResult` for `Result<Page<User>>`. */
export function typeName({ name, args }: JavaType, base: string = simpleName(name)): string {
  const words = (name === "[]" ? "Array" : base).split(/\P{ID_Continue}+/u);
  const own = words.map((word) => word.charAt(0).toUpperCase() + word.slice(1)).join("");
  return args.map((arg) => typeName(arg)).join("") + (/^\p{ID_Start}/u.test(own) ? own : `_${own}`);
}

/** Returns the files of the embedded IDL: for each interface, the Java signature of each contract method as JSON. */
export function embeddedFiles({ services }: JavaServices): [name: string, text: string][] {
  return Array.from(services, ([name, methods]) => {
    const signatures = [...methods.keys()].sort().map((key) => [key, methods.get(key)?.signature]);
    return [name, JSON.stringify(Object.fromEntries(signatures), undefined, 2)];
  });
}
