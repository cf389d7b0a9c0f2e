import type { EmbeddedIdl } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";
import { assertSize, failAt, folderOf, joinPath } from "@pipit/formats/internal";
import { link } from "./link.ts";
import type { Thrift } from "./model.ts";
import { parseFile } from "./parse-file.ts";
import { Scope } from "./scope.ts";

/** The nesting limit for includes. */
const maxDepth = 100;

/** The text of a file. `path` identifies the file, and error messages start with it. */
interface FileText {
  readonly path: string;
  readonly text: string;
}

/** Finds the file that `importer` includes as `path`, if any. */
export type FindInclude = (path: string, importer: string) => FileText | undefined;

/**
 * Parses a `.thrift` file.
 *
 * A missing include is an error only if one of its names is used. So is a type or service that two includes of the
 * same name declare differently. A file's own declaration of `uuid` takes the place of the built-in type.
 *
 * @remarks
 * Like Thrift's compiler, it accepts legacy keywords such as `slist` and `senum`.
 *
 * @param text the text of the file, with or without a byte order mark
 * @param includes the texts of the included files, keyed by include path
 * @throws SyntaxError with line and column: `line 3, column 5: expected a type, got "}"`
 * @throws RangeError if the files have more than 32 Mi characters
 * @example
 * const thrift = parseThrift('include "money.thrift" service Orders { … }', { "money.thrift": moneyText });
 */
export function parseThrift(text: string, includes: Readonly<Record<string, string>> = {}): Thrift {
  if (typeof text !== "string") throw new TypeError(`parseThrift takes the text of a .thrift file, got ${typeof text}`);
  return parseFiles([{ path: "", text }], (path, importer) => {
    const found = [joinPath(folderOf(importer), path), path].find((one) => Object.hasOwn(includes, one));
    return found === undefined ? undefined : { path: found, text: includes[found] as string };
  });
}

/** The parsed files of each embedded IDL. */
export const parsedIdls: WeakMap<EmbeddedIdl, Thrift> = /* @__PURE__ */ new WeakMap();

/** Parses the files that `pipit generate` embedded in a module, once. Undefined for any other IDL. */
export function embeddedThrift(idl: EmbeddedIdl | undefined): Thrift | undefined {
  if (idl?.format !== "thrift") return undefined;
  return getOrInsert(parsedIdls, idl, () => {
    const files = Object.entries(idl.files).map(([path, text]) => ({ path, text }));
    return parseFiles(files, (name) => files.find(({ path }) => path === name));
  });
}

/** Parses several files and their includes as one whole. */
export function parseFiles(roots: readonly FileText[], find: FindInclude): Thrift {
  const scopes = new Map<string, Scope>();
  let chars = 0;
  const visit = (name: string, content: string, open: readonly string[]): Scope => {
    chars += content.length;
    assertSize(chars, roots[0]?.path || "The .thrift");
    const scope = new Scope(parseFile({ path: name, text: content }));
    scopes.set(name, scope);
    const { source, includes } = scope.parsed;
    const inside = [...open, name];
    for (const include of includes) {
      const found = find(include.path, name);
      const cycle = found === undefined ? [] : inside.slice(inside.indexOf(found.path));
      if (found !== undefined && inside.includes(found.path)) {
        failAt(
          source,
          include.span.start,
          `circular include: ${[...cycle, found.path].map((one) => one || "this file").join(" → ")}`,
        );
      }
      if (inside.length > maxDepth)
        failAt(source, include.span.start, `includes are nested more than ${maxDepth} levels deep`);
      const included = found && (scopes.get(found.path) ?? visit(found.path, found.text, inside));
      include.file = included?.parsed.file;
      scope.include(include, included);
    }
    return scope;
  };
  for (const { path, text } of roots) if (!scopes.has(path)) visit(path, text, []);
  return link([...scopes.values()]);
}
