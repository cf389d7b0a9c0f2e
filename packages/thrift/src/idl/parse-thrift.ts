import { assertSize, failAt, folderOf, joinPath } from "@pipit/idl/internal";
import { link } from "./link.ts";
import type { Thrift } from "./model.ts";
import { parseFile } from "./parse-file.ts";
import { Scope } from "./scope.ts";

/** The nesting limit for includes. */
const maxDepth = 100;

/** Finds the file that `importer` includes as `path`, if any. The returned path identifies the file. */
export type FindInclude = (
  path: string,
  importer: string,
) => { readonly path: string; readonly text: string } | undefined;

/**
 * Parses a `.thrift` file.
 *
 * A missing include is an error only if one of its names is used.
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
  return parseFiles("", text, (path, importer) => {
    const found = [joinPath(folderOf(importer), path), path].find((one) => Object.hasOwn(includes, one));
    return found === undefined ? undefined : { path: found, text: includes[found] as string };
  });
}

/** Like {@link parseThrift}, with a path for the file, which error messages start with. */
export function parseFiles(path: string, text: string, find: FindInclude): Thrift {
  const scopes = new Map<string, Scope>();
  let chars = 0;
  const visit = (name: string, content: string, open: readonly string[]): Scope => {
    chars += content.length;
    assertSize(chars, path || "The .thrift");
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
  visit(path, text, []);
  return link([...scopes.values()]);
}
