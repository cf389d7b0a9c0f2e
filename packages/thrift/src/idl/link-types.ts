import { failAt, type Reference } from "@pipit/formats/internal";
import type { ThriftType } from "./model.ts";
import type { Scope } from "./scope.ts";
import type { TypeReference, Unlinked } from "./unlinked.ts";

/**
 * The limit on the number of types that a container type expands to, not looking into structs. Each typedef can double
 * the number, so traversing the type could otherwise take exponential time.
 */
const maxParts = 100;

interface SizedType {
  readonly type: ThriftType;
  /** The number of types in the type expression with typedefs expanded: 3 for `map<string, i32>`. */
  readonly parts: number;
}

/** Resolves type names and typedefs. */
export class TypeLinker {
  readonly #typedefs = new Map<Unlinked["typedefs"][number], SizedType | "open">();

  /** Resolves a type as written. @throws SyntaxError for an unknown name, and for a typedef that refers to itself */
  typeOf(scope: Scope, reference: TypeReference): ThriftType {
    return this.#resolve(scope, reference, 0).type;
  }

  #resolve(scope: Scope, reference: TypeReference, depth: number): SizedType {
    if (typeof reference === "string") return { type: reference, parts: 1 };
    if ("name" in reference) return this.#named(scope, reference, depth);
    const key = reference.kind === "map" ? this.#resolve(scope, reference.key, depth) : undefined;
    const of = this.#resolve(scope, reference.of, depth);
    const parts = 1 + of.parts + (key?.parts ?? 0);
    if (parts > maxParts)
      failAt(scope.parsed.source, reference.at, `this type expands to more than ${maxParts} nested types`);
    if (key !== undefined) return { type: { kind: "map", key: key.type, of: of.type }, parts };
    return { type: { kind: reference.kind as "list" | "set", of: of.type }, parts };
  }

  #named(scope: Scope, reference: Reference, depth: number): SizedType {
    for (const [owner, name] of scope.candidates(reference.name)) {
      const type = owner.types.get(name);
      if (type !== undefined) return { type, parts: 1 };
      const typedef = owner.typedefs.get(name);
      if (typedef === undefined) continue;
      const known = this.#typedefs.get(typedef);
      if (known === "open" || depth > maxParts) {
        failAt(
          scope.parsed.source,
          reference.at,
          `the typedef ${name} ${known === "open" ? "refers to itself" : "is nested too deeply"}`,
        );
      }
      if (known !== undefined) return known;
      this.#typedefs.set(typedef, "open");
      const resolved = this.#resolve(owner, typedef.type, depth + 1);
      this.#typedefs.set(typedef, resolved);
      return resolved;
    }
    // Files from before Thrift 0.19 may declare their own `uuid`, which then wins.
    if (reference.name === "uuid") return { type: "uuid", parts: 1 };
    return scope.unknown(reference, "type");
  }
}
