/** Maps Java types to the codecs for what Dubbo's Hessian2 serialization sends. */
import { Access, type ClassFile } from "./class-file.ts";
import type { ClassPath } from "./class-path.ts";
import { type FieldDefault, toDefault } from "./field-defaults.ts";
import { initializersOf } from "./initializers.ts";
import { type JavaType, objectType, resolver, simpleName, typeText } from "./signature.ts";

/** A codec, as the name of its export in `pipit` with its arguments, or as a type that the module declares. */
export type CodecShape =
  Declared | { readonly codec: string; readonly of?: readonly CodecShape[]; readonly options?: ShapeOptions };

type ShapeOptions = { readonly name: string } | { readonly default: FieldDefault };

/** A Java class, with type arguments, that gets a constant in the generated module. */
export interface Declared {
  /** The function that makes the codec. `unknownSubclass` is a message with the fields of an abstract class. */
  readonly kind: "message" | "struct" | "union" | "enumeration" | "unknownSubclass";
  readonly type: JavaType;
  /** The fields of a message or struct, or the cases of a union. */
  readonly members: Map<string, CodecShape>;
  /** The constants of an enum. */
  readonly constants: string[];
  /** The fields whose initializer cannot be read, each with the class that declares it. */
  readonly unreadable: Map<string, string>;
}

/** Builds a table from groups of space-separated names. */
function table(groups: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  return new Map(Object.entries(groups).flatMap(([value, names]) => names.split(" ").map((name) => [name, value])));
}

const scalars = table({
  bool: "boolean java.lang.Boolean",
  i8: "byte java.lang.Byte",
  i16: "short java.lang.Short",
  i32: "int java.lang.Integer",
  int64: "long java.lang.Long",
  f32: "float java.lang.Float",
  f64: "double java.lang.Double",
  string: "char char[] java.lang.Character java.lang.String java.lang.CharSequence",
  bytes: "byte[]",
  date: "java.util.Date",
  uuid: "java.util.UUID",
});

const zeros: Readonly<Record<string, FieldDefault>> = { bool: false, string: "\0", int64: 0n, int64String: "0" };

/** The element names that Hessian2 abbreviates in array types. */
const arrayElements = table({ string: "java.lang.String", object: "java.lang.Object", date: "java.util.Date" });

/** JDK classes that are a struct with the single field `value`: a `Date` for `java.sql`, and otherwise a string. */
const valueClass = /^java\.(?:math\.Big\w+|util\.Locale|sql\.(?:Date|Time|Timestamp))$/;
const timeClass = /^java\.time\.(?:(?:Local|Offset|Zone)\w+|Instant|Duration|Period|Year|YearMonth|MonthDay)$/;
const jdkEnums = new Map([
  ["java.time.DayOfWeek", "MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY"],
  ["java.time.Month", "JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER"],
  ["java.util.concurrent.TimeUnit", "NANOSECONDS MICROSECONDS MILLISECONDS SECONDS MINUTES HOURS DAYS"],
]);
/** Matches the names of the collections in `java.util` and `java.lang`. The groups mark sets and maps. */
const jdkCollection =
  /(?:(?<!Bit)(?<set>Set)|(?<map>Map|Hashtable|Properties)|List|Collection|Iterable|Queue|Deque|Vector|Stack)$/;
const jdkException = /^javax?\..*(?:Exception|Error|Throwable)$/;

/** The most classes, counted once per list of type arguments, that a module may declare. */
const maxDeclared = 20_000;

/** A `union` has at most 256 cases, of which one is `$unknown`. */
const maxSubclasses = 255;

/** Maps the types of one module, and collects the classes that it declares. */
export class JavaTypes {
  readonly declared: Map<string, Declared> = new Map();
  /** The classes that are not on the class path, each with the first place that uses it. */
  readonly missing: Map<string, string> = new Map();
  readonly #classes: ClassPath;
  readonly #int64: string;
  readonly #unfilled: (() => void)[] = [];
  #concrete: (readonly [file: ClassFile, supertypes: ReadonlyMap<string, JavaType>])[] | undefined;

  /**
   * @param int64 the codec of `long`
   * @param withSubclasses false maps only the classes that the interfaces require
   */
  constructor(classes: ClassPath, int64: string, withSubclasses: boolean) {
    if (!withSubclasses) this.#concrete = [];
    this.#classes = classes;
    this.#int64 = int64;
  }

  /** Returns a class, and records it as missing unless it is on the class path or in the JDK. */
  find(name: string, usedBy: string): ClassFile | undefined {
    const file = this.#classes.get(name);
    if (file === undefined && !isJdkClass(name) && !this.missing.has(name)) this.missing.set(name, usedBy);
    return file;
  }

  /** Maps the type of a parameter, result or element. Every reference may be null. */
  shapeOf(type: JavaType, usedBy: string): CodecShape {
    const shape = this.#nonNull(type, usedBy);
    const isAny = "codec" in shape && shape.codec === "any";
    return isAny || isPrimitive(type) ? shape : { codec: "nullable", of: [shape] };
  }

  /** Maps the exceptions that `throws` permits: a class and its subclasses. */
  exceptionsOf({ name }: JavaType, usedBy: string): Declared[] {
    // Dubbo's own exceptions become status codes.
    if (/^(?:org\.apache|com\.alibaba)\.dubbo\.rpc\./.test(name)) return [];
    const subclasses = this.find(name, usedBy) === undefined ? [] : this.#subclassesOf({ name, args: [] });
    return [{ name, args: [] }, ...subclasses].map((type) =>
      this.#declare("struct", type, (to) => this.#addFields(to)),
    );
  }

  /** Maps the members of all declared classes. A queue instead of recursion permits recursive types. */
  complete(): void {
    for (const fill of this.#unfilled) fill();
  }

  #nonNull(type: JavaType, usedBy: string): CodecShape {
    const scalar = scalars.get(typeText(type));
    if (scalar !== undefined) return { codec: scalar === "int64" ? this.#int64 : scalar };
    const inner = (arg: JavaType | undefined): CodecShape => this.shapeOf(arg ?? objectType, usedBy);
    if (type.name === "[]") return { codec: "array", of: [inner(type.args[0])], options: { name: arrayName(type) } };
    if (type.name === "java.util.EnumSet") {
      const element = this.#nonNull(type.args[0] ?? objectType, usedBy);
      if ("kind" in element) return { codec: "array", of: [element], options: { name: type.name } };
    }
    if (valueClass.test(type.name) || timeClass.test(type.name)) {
      const value = { codec: type.name.startsWith("java.sql.") ? "date" : "string" };
      return this.#declare("struct", type, ({ members }) => members.set("value", value));
    }
    const file = this.find(type.name, usedBy);
    const names =
      file?.fields.flatMap(({ name, flags }) => (flags & Access.enum ? name : [])) ??
      jdkEnums.get(type.name)?.split(" ") ??
      [];
    if (names.length > 0)
      return this.#declare("enumeration", type, ({ constants }) => constants.push(...new Set(names)));
    for (const { name, args } of this.#classes.supertypes(type).values()) {
      // A Hessian2 collection has only its elements, also if a subclass adds fields.
      const collection = collectionKindOf(name);
      if (jdkException.test(name)) return { codec: "any" };
      if (collection === undefined || (name === "java.lang.Iterable" && file !== undefined)) continue;
      if (collection !== "map") return { codec: collection, of: [inner(args[0])] };
      const isRecord = args[0]?.name === "java.lang.String";
      return isRecord
        ? { codec: "record", of: [inner(args[1])] }
        : { codec: "map", of: [inner(args[0]), inner(args[1])] };
    }
    if (file === undefined) return { codec: "any" };
    const message = (of: JavaType): Declared => this.#declare("message", of, (to) => this.#addFields(to));
    const subclasses = file.flags & Access.abstract ? this.#subclassesOf(type) : [];
    const isUnion = subclasses.length > 0 && subclasses.length <= maxSubclasses;
    if (!isUnion) return file.flags & Access.interface ? { codec: "any" } : message(type);
    return this.#declare("union", type, ({ members }) => {
      // The first case, for the abstract type itself, receives subclasses that are not on the class path.
      members.set(
        "$unknown",
        this.#declare("unknownSubclass", type, (to) => this.#addFields(to)),
      );
      for (const one of subclasses) {
        members.set(members.has(simpleName(one.name)) ? one.name : simpleName(one.name), message(one));
      }
    });
  }

  #declare(kind: Declared["kind"], type: JavaType, fill: (declared: Declared) => void): Declared {
    const key = `${kind} ${typeText(type)}`;
    const known = this.declared.get(key);
    if (known !== undefined) return known;
    if (this.declared.size === maxDeclared) throw new Error(`The interfaces use more than ${maxDeclared} types`);
    const declared: Declared = { kind, type, members: new Map(), constants: [], unreadable: new Map() };
    this.declared.set(key, declared);
    this.#unfilled.push(() => fill(declared));
    return declared;
  }

  /** Adds the serialized fields of a class, starting with those of its superclasses. */
  #addFields({ type, members, unreadable }: Declared): void {
    const initializerOf = initializersOf(this.#classes, type.name);
    const chain: [ClassFile, JavaType][] = [];
    for (const one of this.#classes.supertypes(type).values()) {
      const file = this.find(one.name, `the superclass of ${chain[0]?.[0].name}`);
      if (file === undefined) break;
      chain.unshift([file, one]);
    }
    for (const [file, { args }] of chain) {
      const resolve = resolver(file.signature, args);
      const isRecord = file.signature.types[0].name === "java.lang.Record";
      for (const { name, flags, signature } of file.fields) {
        if (flags & (Access.static | Access.transient | Access.synthetic) || name === "$unknown") continue;
        const fieldType = resolve(signature.types[0]);
        const shape = this.#nonNull(fieldType, `${file.name}.${name}`);
        const codec = "codec" in shape ? shape.codec : shape.kind;
        const zero = isPrimitive(fieldType) ? (zeros[codec] ?? 0) : null;
        const initializer = isRecord ? null : (initializerOf(file.name, name) ?? null);
        const initial = initializer === null ? zero : toDefault(initializer, codec, fieldType.name);
        if (initial === undefined) unreadable.set(name, file.name);
        else unreadable.delete(name);
        // Only an explicit default is sent for an omitted field. Dubbo 3.3 runs no initializers, and Java cannot
        // construct a record without its primitive components.
        const isSent = initial !== undefined && initial !== null && (isRecord || !Object.is(initial, zero));
        const of = [isPrimitive(fieldType) ? shape : { codec: "nullable", of: [shape] }];
        members.set(
          name,
          isSent ? { codec: "optional", of, options: { default: initial } } : { codec: "implicit", of },
        );
      }
    }
  }

  /** Lists the named, concrete classes that extend or implement a type: `Ok<User>` for `Result<User>`. */
  #subclassesOf({ name, args }: JavaType): JavaType[] {
    this.#concrete ??= this.#classes
      .all()
      .filter(({ flags, isLocal }) => !isLocal && !(flags & (Access.abstract | Access.synthetic | Access.enum)))
      .map((file) => [file, this.#classes.supertypes({ name: file.name, args: placeholdersOf(file) })]);
    const found = this.#concrete.filter(([file, supertypes]) => file.name !== name && supertypes.has(name));
    return found.map(([file, supertypes]) => {
      const passed = supertypes.get(name)?.args.map((arg) => arg.name) ?? [];
      const own = placeholdersOf(file).map((one) => args[passed.indexOf(one.name)] ?? objectType);
      return { name: file.name, args: own.every((arg) => arg.name === objectType.name) ? [] : own };
    });
  }
}

/** Whether a class belongs to the JDK, and so need not be on the class path. */
export function isJdkClass(name: string): boolean {
  return /^javax?\./.test(name);
}

/** Whether a class is `Throwable` or a subclass of it. */
export function isException(classes: ClassPath, name: string): boolean {
  return [...classes.supertypes({ name, args: [] }).keys()].some((one) => jdkException.test(one));
}

/** Returns a distinct type for each type parameter of a class, to trace where it passes them to its supertypes. */
function placeholdersOf({ signature }: ClassFile): JavaType[] {
  return Array.from(signature.variables.keys(), (name) => ({ name: `<${name}>`, args: [] }));
}

function isPrimitive({ name }: JavaType): boolean {
  return !name.includes(".") && scalars.has(name);
}

/** Returns the Hessian2 name of an array type, such as `[int` or `[[org.acme.User`. */
function arrayName({ name, args: [element] }: JavaType): string {
  return name === "[]" ? `[${arrayName(element as JavaType)}` : (arrayElements.get(name) ?? name);
}

/** The kind of a JDK collection class, or undefined for any other class. */
function collectionKindOf(className: string): "array" | "set" | "map" | undefined {
  if (!/^java\.(?:util|lang)\./.test(className)) return undefined;
  const groups = jdkCollection.exec(className)?.groups;
  if (groups === undefined) return undefined;
  if (groups["map"] !== undefined) return "map";
  return groups["set"] === undefined ? "array" : "set";
}
