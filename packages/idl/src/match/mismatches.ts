import type { Schema } from "@pipit/codec";
import { childrenOf } from "@pipit/codec/internal";

/** What does not fit between a contract and a `.proto`. */
export class Mismatches {
  readonly texts: string[] = [];
  /** Types are used in many places, and each misfit is reported only at the first. */
  readonly #known = new Set<string>();

  /** The member of a message that is being matched: its path in the contract, and its name in the `.proto`. */
  #member = { path: "", name: "" };

  /** Reports what is wrong at `path`. `owner` is the declaration that has it; without it, the place in the member that is being matched. */
  add(path: string, text: string, owner: string = this.#member.name + path.slice(this.#member.path.length)): void {
    const key = `${owner}\n${text}`;
    if (this.#known.has(key)) return;
    this.#known.add(key);
    this.texts.push(`${path}: ${text}`);
  }

  /** Matches a member of a message. */
  within<T>(path: string, name: string, match: () => T): T {
    const outer = this.#member;
    this.#member = { path, name };
    const result = match();
    this.#member = outer;
    return result;
  }
}

/** A type of a contract in the words of its declaration: `array(string)`, `Order`. Types inside are named up to three levels down. */
export function describeSchema(schema: Schema, level = 0): string {
  if (typeof schema === "string") return schema;
  if (level > 3) return "…";
  switch (schema.type) {
    case "struct":
      return schema.name ?? "struct";
    case "enumeration":
    case "union":
      return schema.type;
    case "typedArray":
      return schema.of;
    default:
      return `${schema.type}(${childrenOf(schema)
        .map((child) => describeSchema(child, level + 1))
        .join(", ")})`;
  }
}
