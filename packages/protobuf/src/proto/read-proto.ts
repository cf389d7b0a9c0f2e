import {
  decodeIdl,
  folderOf,
  foldersAbove,
  isAbsolute,
  joinPath,
  type ReadFile,
  readText,
} from "@pipit/formats/internal";
import { isBundled, parseAll, parseFiles } from "./parse-proto.ts";
import type { Proto } from "./model/proto.ts";

/**
 * Reads and parses a `.proto` file and its imports. An import is searched for in `includePaths`, then in the folder of
 * the importing file and its ancestors, then in folders where other imports were found. An import that starts with `./`
 * or `../` (rejected by protoc, required by protobuf.js) is relative to the importing file.
 *
 * @param path separated by `/`, or `\` on Windows. Error messages start with it
 * @param cwd the current folder, such as `process.cwd()`, to recognize `../shop/a.proto` and `a.proto` as one file
 * @param skipsDocs whether to leave out the doc comments, which only tools need
 * @throws SyntaxError as {@link parseProto}, Error if the file does not exist
 */
export function readProto(
  path: string,
  read: ReadFile,
  cwd = "",
  includePaths: readonly string[] = [],
  skipsDocs = false,
): Proto {
  const text = readText(path, read, "parseProto");
  const imports = new Imports([path], read, cwd, includePaths);
  return parseFiles(
    path,
    text,
    (name) => imports.textOf(name),
    (name, importer) => imports.nameOf(name, importer),
    skipsDocs,
  );
}

/** Like {@link readProto} for several absolute paths or names of built-in files, with the result of {@link parseAll}. */
export function readProtos(paths: readonly string[], read: ReadFile, includePaths: readonly string[]): Proto {
  const files = paths.filter((path) => !isBundled(path));
  const texts = new Map(files.map((path) => [path, readText(path, read, "parseProto")]));
  const imports = new Imports(files, read, "", includePaths);
  return parseAll(
    paths,
    (name) => texts.get(name) ?? imports.textOf(name),
    (name, importer) => imports.nameOf(name, importer),
  );
}

/** Finds imported files, and gives each file one canonical name, whichever path it is imported by. */
class Imports {
  readonly #mains: readonly string[];
  readonly #includePaths: readonly string[];
  readonly #read: ReadFile;
  readonly #cwd: string;
  /** The location of each `.proto` file, by its canonical name. */
  readonly #locations = new Map<string, string>();
  readonly #names = new Map<string, string>();
  readonly #texts = new Map<string, string>();
  /** Folders in which imports were found. */
  readonly #roots = new Set<string>();

  constructor(mains: readonly string[], read: ReadFile, cwd: string, includePaths: readonly string[]) {
    this.#mains = mains;
    this.#includePaths = includePaths.map(withSlash);
    this.#read = read;
    this.#cwd = withSlash(cwd);
    for (const main of mains) this.#add(main, joinPath("", main));
  }

  textOf(name: string): string | undefined {
    return this.#texts.get(name);
  }

  nameOf(path: string, importer: string): string {
    const isRelative = path.startsWith(".");
    if (!isRelative && this.#locations.has(path)) return path;
    const folder = folderOf(this.#locations.get(importer) ?? "");
    const folders = isRelative ? [folder] : [...this.#includePaths, ...foldersAbove(folder), ...this.#roots];
    for (const root of folders) {
      const location = joinPath(root, path);
      const known = this.#names.get(this.#absolute(location));
      if (known !== undefined) return known;
      const content = this.#read(location);
      if (content === undefined) continue;
      if (!isRelative) this.#roots.add(root);
      const name = isRelative ? this.#nameFor(path, importer) : path;
      this.#add(name, location);
      this.#texts.set(name, decodeIdl(content, location));
      return name;
    }
    return path;
  }

  #add(name: string, location: string): void {
    this.#locations.set(name, location);
    this.#names.set(this.#absolute(location), name);
  }

  #absolute(location: string): string {
    return isAbsolute(location) ? location : joinPath(this.#cwd, location);
  }

  /** Converts a relative import, such as `../money.proto`, to a unique file name without `..`, as protoc requires. */
  #nameFor(path: string, importer: string): string {
    const folder = this.#mains.includes(importer) ? "" : folderOf(importer);
    let name = joinPath(folder, path).replace(/^(?:\.\.\/)+/, "");
    while (this.#locations.has(name)) name = `other/${name}`;
    return name;
  }
}

function withSlash(folder: string): string {
  return folder === "" ? "" : folder.replace(/[\\/]?$/, "/");
}
