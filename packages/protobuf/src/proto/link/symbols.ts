import { failAt, positionOf, type Reference } from "@pipit/formats/internal";
import type { ProtoEnum, ProtoMessage } from "../model/proto.ts";
import { joinNames, type ParsedFile, type Scope } from "../model/unlinked.ts";

type Type = ProtoMessage | ProtoEnum;

/** A type is unknown, and its file has imports that were not found. */
export class MissingImportError extends SyntaxError {
  /** The message without its remedy, for callers that have no include paths. */
  readonly problem: string;

  constructor(problem: string) {
    super(`${problem}: add an include path (-I, or includePaths)`);
    this.problem = problem;
  }
}

/** The symbol table: resolves the type names that files use. */
export class Symbols {
  readonly types: Map<string, Type> = new Map();
  readonly #files: ReadonlyMap<string, ParsedFile>;
  /** For each file, the paths of the files whose declarations are visible to it. */
  readonly #visible = new Map<string, ReadonlySet<string>>();
  /** For each file, the visible packages, including their parent packages. */
  readonly #packages = new Map<string, ReadonlySet<string>>();

  /** Builds the symbol table of all parsed files. @param files keyed by import path */
  constructor(files: ReadonlyMap<string, ParsedFile>) {
    this.#files = files;
    for (const { file } of files.values()) {
      const visible = this.#visibleFrom(file.path);
      this.#visible.set(file.path, visible);
      const packages = new Set<string>();
      for (const path of visible) {
        const parts = files.get(path)?.file.package.split(".") ?? [];
        for (let count = 1; count <= parts.length; count++) packages.add(parts.slice(0, count).join("."));
      }
      this.#packages.set(file.path, packages);
      this.#declare(file.types);
    }
  }

  /** Returns the files whose declarations a file can use: itself, its imports, and their transitive public imports. */
  #visibleFrom(path: string): ReadonlySet<string> {
    const visible = new Set([path]);
    const imports = this.#files.get(path)?.file.imports.map((one) => one.path) ?? [];
    for (let next = imports.pop(); next !== undefined; next = imports.pop()) {
      if (visible.has(next)) continue;
      visible.add(next);
      for (const one of this.#files.get(next)?.file.imports ?? []) if (one.kind === "public") imports.push(one.path);
    }
    return visible;
  }

  #declare(types: readonly Type[]): void {
    for (const type of types) {
      this.types.set(type.name, type);
      if (type.kind === "message") this.#declare(type.types);
    }
  }

  /**
   * Resolves `name`, starting in the innermost scope. As in protoc, the first component of a dotted name selects the
   * scope.
   *
   * @throws SyntaxError if the name is unknown
   */
  find(parsed: ParsedFile, scope: Scope, { name, at }: Reference): Type {
    const found = name.startsWith(".") ? this.#get(parsed, name.slice(1)) : this.#search(parsed, scope.name, name);
    return found ?? this.#failUnknown(parsed, name, at);
  }

  #search(parsed: ParsedFile, scope: string, name: string): Type | undefined {
    const [first = "", ...more] = name.split(".");
    for (let outer = scope; ; outer = outer.slice(0, Math.max(0, outer.lastIndexOf(".")))) {
      const candidate = joinNames(outer, first);
      const type = this.#get(parsed, candidate);
      const isScope = type !== undefined || this.#packages.get(parsed.file.path)?.has(candidate) === true;
      if (more.length === 0 && type !== undefined) return type;
      if (more.length > 0 && isScope) return this.#get(parsed, joinNames(outer, name));
      if (outer === "") return undefined;
    }
  }

  #get(parsed: ParsedFile, name: string): Type | undefined {
    const type = this.types.get(name);
    return type !== undefined && this.#visible.get(parsed.file.path)?.has(type.file) === true ? type : undefined;
  }

  #failUnknown({ source, file }: ParsedFile, name: string, at: number): never {
    const bare = name.replace(/^\./, "");
    const elsewhere = [...this.types.values()].find((type) => type.name === bare || type.name.endsWith(`.${bare}`));
    const missing = file.imports.filter(({ path }) => !this.#files.has(path)).map(({ path }) => `"${path}"`);
    if (missing.length > 0) {
      const notFound = `${missing.join(" and ")} ${missing.length > 1 ? "were" : "was"} not found`;
      throw new MissingImportError(`${positionOf(source, at)}: unknown type ${bare}. ${notFound}`);
    }
    const hint =
      elsewhere === undefined
        ? ""
        : elsewhere.file === file.path || elsewhere.file === ""
          ? `. Did you mean ${elsewhere.name}?`
          : `. ${elsewhere.name} is in "${elsewhere.file}", which this file does not import`;
    failAt(source, at, `unknown type ${bare}${hint}`);
  }
}
