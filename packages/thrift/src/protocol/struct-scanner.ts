import { fail, maxDepth } from "@pipit/codec/internal";
import type { Input } from "./input.ts";
import { WireType } from "./wire-type.ts";

/** A list, set or map that is partly scanned: its element types (key and value for a map) and the values left. */
interface Container {
  readonly types: readonly WireType[];
  /** How many values of the list, set or map are still to be scanned. */
  left: number;
}

/**
 * Incrementally finds the end of a struct, because the buffered transport has no length prefix. Each step reads one
 * value or container header, and is undone if its bytes are incomplete, so completed values are never rescanned.
 */
export class StructScanner {
  /** The stack of structs and containers that the scanner has entered and not yet finished, innermost last. */
  readonly #levels: ("struct" | Container)[] = ["struct"];

  /** Scans the available bytes. Returns whether the struct ends at `from.pos`. @throws Fault for malformed bytes */
  advance(from: Input): boolean {
    let start = from.pos;
    try {
      while (this.#levels.length > 0) {
        start = from.pos;
        this.#step(from, this.#levels.at(-1) as "struct" | Container);
      }
      return true;
    } catch (error) {
      if ((error as { readonly code?: unknown }).code !== "truncated") throw error;
      from.pos = start;
      return false;
    }
  }

  #step(from: Input, level: "struct" | Container): void {
    if (level === "struct") {
      if (!from.nextField()) this.#levels.pop();
      else if (from.fieldType === WireType.bool) from.boolField();
      else this.#value(from, from.fieldType);
    } else if (level.left === 0) this.#levels.pop();
    else {
      this.#value(from, level.types[level.left % level.types.length] as WireType);
      level.left--;
    }
  }

  /** Skips a scalar, or enters a struct or container. The scanner's state changes only after a successful read. */
  #value(from: Input, type: WireType): void {
    if (type === WireType.struct) this.#push("struct");
    else if (type === WireType.map) {
      from.map();
      this.#push({ types: [from.keyType, from.itemType], left: from.count * 2 });
    } else if (type === WireType.list || type === WireType.set) {
      from.list();
      this.#push({ types: [from.itemType], left: from.count });
    } else from.skip(type);
  }

  #push(level: "struct" | Container): void {
    if (this.#levels.length >= maxDepth) fail("depth", `Thrift value is nested deeper than ${maxDepth} levels`);
    this.#levels.push(level);
  }
}
