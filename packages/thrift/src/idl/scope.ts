import { getOrInsert } from "@pipit/core/internal";
import { failAt, type Reference } from "@pipit/formats/internal";
import type { ThriftEnum, ThriftInclude, ThriftService, ThriftStruct } from "./model.ts";
import type { ParsedFile, Unlinked } from "./unlinked.ts";

/** The declarations of one file, by name. */
export class Scope {
  readonly parsed: ParsedFile;
  readonly types: ReadonlyMap<string, ThriftStruct | ThriftEnum>;
  readonly typedefs: ReadonlyMap<string, Unlinked["typedefs"][number]>;
  readonly constants: ReadonlyMap<string, Unlinked["constants"][number]>;
  readonly services: ReadonlyMap<string, ThriftService>;
  /** The included files, by prefix. Several files may share a prefix. */
  readonly #included = new Map<string, { readonly include: ThriftInclude; readonly scope: Scope | undefined }[]>();

  constructor(parsed: ParsedFile) {
    this.parsed = parsed;
    this.types = new Map(parsed.types.map((type) => [type.name, type]));
    this.typedefs = new Map(parsed.typedefs.map((one) => [one.typedef.name, one]));
    this.constants = new Map(parsed.constants.map((one) => [one.constant.name, one]));
    this.services = new Map(parsed.services.map(({ service }) => [service.name, service]));
  }

  include(include: ThriftInclude, scope: Scope | undefined): void {
    getOrInsert(this.#included, include.prefix, () => []).push({ include, scope });
  }

  /** Yields each file scope that may declare `name`, with the name to look up there: `Money` for `shared.Money`. */
  *candidates(name: string): Iterable<[scope: Scope, name: string]> {
    yield [this, name];
    // Try the last two dots, since `shared.Color.RED` is an enum value.
    for (let dot = name.lastIndexOf("."), i = 0; dot > 0 && i < 2; dot = name.lastIndexOf(".", dot - 1), i++) {
      for (const { scope } of this.#included.get(name.slice(0, dot)) ?? []) {
        if (scope !== undefined) yield [scope, name.slice(dot + 1)];
      }
    }
  }

  /** Throws a SyntaxError for an unknown name. */
  unknown({ name, at }: Reference, what: string): never {
    const prefix = name.slice(0, Math.max(0, name.indexOf(".")));
    const missing = this.#included.get(prefix)?.find(({ scope }) => scope === undefined);
    const text =
      missing === undefined
        ? `unknown ${what} ${name}`
        : `cannot resolve ${name}: the included file ${missing.include.path} was not found. Add its folder with -I`;
    failAt(this.parsed.source, at, text);
  }
}
