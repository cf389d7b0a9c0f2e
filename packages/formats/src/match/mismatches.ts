import type { Schema } from "@pipit/codec";
import { childrenOf } from "@pipit/codec/internal";

/** The terms that error messages use for an IDL: its name, its file extension, and its word for a method. */
export interface Language {
  readonly name: "Protobuf" | "Thrift";
  readonly extension: ".proto" | ".thrift";
  readonly method: "method" | "function";
}

/** The result of matching a contract, or one of its types, against an IDL file. */
export interface MatchResult<Plan> {
  /** The instructions for encoding and decoding the matched values. Valid only if there are no mismatches. */
  readonly plan: Plan;
  /** Every incompatibility, with its path: `request.age: HelloRequest has no field of this name`. */
  readonly mismatches: readonly string[];
}

/** Collects the incompatibilities between a contract and an IDL file. */
export class Mismatches {
  readonly language: Language;
  readonly #messages: string[] = [];
  readonly #conflicts = new Set<string>();
  /** Keys of the mismatches already reported, so that a type used in many places reports each mismatch only once. */
  readonly #reported = new Set<string>();
  /** The field that is being matched: its path in the contract, and its name in the IDL. */
  #field = { path: "", name: "" };

  constructor(language: Language) {
    this.language = language;
  }

  /** Records a mismatch between contract and IDL at `path`. Repeats for one declaration (`owner`) are dropped. */
  add(path: string, text: string, owner: string = this.#field.name + path.slice(this.#field.path.length)): void {
    const key = `${owner}\n${text}`;
    if (this.#reported.has(key)) return;
    this.#reported.add(key);
    this.#messages.push(`${path}: ${text}`);
  }

  /** Reports that the contract declares one thing and the IDL file another. */
  addConflict(path: string, inContract: string, inFile: string, hint = ""): void {
    const text = `the contract has ${inContract}, the ${this.language.extension} has ${inFile}`;
    const hinted = hint === "" ? text : `${text}. ${hint}`;
    this.#conflicts.add(`${path}: ${hinted}`);
    this.add(path, hinted);
  }

  /** Runs `match`, and attributes the mismatches that it reports to the IDL field `name`. */
  inField<T>(path: string, name: string, match: () => T): T {
    const outer = this.#field;
    this.#field = { path, name };
    const result = match();
    this.#field = outer;
    return result;
  }

  /** Returns `plan`, the encoding instructions, with all mismatches found. */
  result<Plan>(plan: Plan): MatchResult<Plan> {
    return Object.defineProperty({ plan, mismatches: this.#messages }, "conflicts", { value: this.#conflicts });
  }
}

/** Whether a mismatch of `result` is a conflict: both sides declare the element, but with different types. */
export function isConflict(result: MatchResult<unknown>, mismatch: string): boolean {
  return (result as unknown as { readonly conflicts: ReadonlySet<string> }).conflicts.has(mismatch);
}

/** Formats a contract type as it is declared: `array(string)`, `Order`. Nested types are shown three levels deep. */
export function describeSchema(schema: Schema, level = 0): string {
  if (typeof schema === "string") return schema;
  if (level > 3) return "…";
  if (schema.type === "struct") return schema.name ?? "struct";
  if (schema.type === "enumeration" || schema.type === "union") return schema.type;
  if (schema.type === "typedArray") return schema.of;
  const children = childrenOf(schema).map((child) => describeSchema(child, level + 1));
  return `${schema.type}(${children.join(", ")})`;
}
