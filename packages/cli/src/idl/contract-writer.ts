import { propertyName } from "@pipit/idl/internal";
import { bracket, commented, format, type SourceText, surround } from "../text/source-text.ts";

/** Names that the module imports, that mean something else to a reader, or that TypeScript keeps for itself. */
const takenNames = `CodecFor Infer Array Date Error Map Object Promise Record Set String
  await break case catch class const continue debugger default delete do else enum export extends false finally for function if import in
  instanceof let new null return static super switch this throw true try typeof var void while with yield`.split(/\s+/);

/** A type that gets a constant. */
export interface DeclaredType {
  readonly name: string;
  readonly comment: string;
  readonly text: SourceText;
  /** Structs have an interface, for which editors show its name; others a type alias. */
  readonly isStruct: boolean;
  /**
   * Whether the constant is declared as a `CodecFor` of that interface. Without it, each struct around it repeats all its fields in the
   * declarations that TypeScript writes. Impossible for types that refer to themselves, or have defaults.
   */
  readonly isNamed: boolean;
}

/** Writes the source of a module with contracts: what it imports, and its constants. */
export class ContractWriter {
  readonly #imports = new Set<string>();
  readonly #constants = new Set(takenNames);
  readonly #declarations: string[] = [];

  /** Imports a function or a type of `pipit`. */
  import(name: string): string {
    this.#imports.add(name);
    return name;
  }

  /** A name for a constant: the first of these that is free, or else the last one with a number. */
  constant(names: readonly string[]): string {
    const last = names.at(-1) as string;
    let name = names.find((one) => !this.#constants.has(one)) ?? last;
    for (let count = 2; this.#constants.has(name); count++) name = `${last}${count}`;
    this.#constants.add(name);
    return name;
  }

  /** Declares a type, after those that it uses. */
  declareType({ name, comment, text, isStruct, isNamed }: DeclaredType): void {
    const constant = isNamed ? this.constant([`${name}Struct`]) : name;
    const open = `${isNamed ? "" : "export "}const ${constant} = `;
    const declaration = format(commented(comment, surround(open, text, ";")));
    const infer = `${this.import("type Infer")}<typeof ${constant}>`.replace("type ", "");
    const named = isStruct ? `export interface ${name} extends ${infer} {}` : `export type ${name} = ${infer};`;
    const annotated = isNamed
      ? `\nexport const ${name}: ${this.import("type CodecFor").replace("type ", "")}<${name}> = ${constant};`
      : "";
    this.#declarations.push(`${declaration}\n${named}${annotated}`);
  }

  /** The contract of a service. `members` are its methods. */
  service(constant: string, name: string, comment: string, members: readonly SourceText[]): string {
    const open = `export const ${constant} = ${this.import("service")}(${JSON.stringify(name)}, {`;
    return format(commented(comment, { open, members, close: "});" }));
  }

  /** The module for a file, with these contracts at its end. */
  module(fileName: string, contracts: readonly string[]): string {
    const comment = `// Written by \`pipit import ${fileName}\`, and yours to edit. Leave out what you do not use.`;
    const imports = format(bracket("import {", [...this.#imports].sort(byName), '} from "pipit";'));
    return [`${comment}\n${imports}`, ...this.#declarations, ...contracts].join("\n\n");
  }
}

/** A method's name in TypeScript. Those that a contract cannot have get an underscore, with which they still match. */
export function methodName(name: string): string {
  const property = propertyName(name);
  return /^(?:then|catch|finally|constructor|prototype|toJSON)$/.test(property) ? `${property}_` : property;
}

/** Zero, false or empty, as an expression. `type` is that of a schema without a declaration. */
export function zeroOf(type: string): string {
  const zeros: Readonly<Record<string, string>> = {
    bool: "false",
    string: '""',
    bytes: "() => new Uint8Array()",
    u64: "0n",
    i64: "0n",
    array: "() => []",
    record: "() => ({})",
    map: "() => new Map()",
    set: "() => new Set()",
  };
  return zeros[type] ?? "0";
}

/** `type Infer` stands where `Infer` would. */
function byName(a: string, b: string): number {
  const [first, second] = [a, b].map((name) => name.replace("type ", "")) as [string, string];
  return first < second ? -1 : first > second ? 1 : 0;
}
