import { decodeText, folderOf, foldersAbove, isAbsolute, joinPath, type ReadFile, readText } from "@pipit/idl/internal";
import { parseFiles } from "./parse-proto.ts";
import type { Proto } from "./model/proto.ts";

/**
 * Reads a `.proto` file and what it imports. An import is looked for beside the file that has it, and in each folder above that; then
 * where others were found. So there is no include path. One that begins with `./` or `../`, which protoc refuses and protobuf.js demands, is
 * looked for only there.
 *
 * @param path with `/`, or `\` on Windows. Errors begin with it
 * @param cwd the current folder, such as `process.cwd()`. With it, `../shop/a.proto` and `a.proto` can be known as one file
 * @throws SyntaxError as {@link parseProto}, Error if the file does not exist
 */
export function readProto(path: string, read: ReadFile, cwd = ""): Proto {
  const text = readText(path, read);
  const imports = new Imports(path, read, cwd);
  return parseFiles(
    path,
    text,
    (name) => imports.textOf(name),
    (name, importer) => imports.nameOf(name, importer),
  );
}

/** Finds the files that others import, and gives each one name, by whatever path it is imported. */
class Imports {
  readonly #main: string;
  readonly #read: ReadFile;
  readonly #cwd: string;
  /** Where each file is, by its name, and the name of the file at each place. */
  readonly #places = new Map<string, string>();
  readonly #names = new Map<string, string>();
  readonly #texts = new Map<string, string>();
  /** Folders in which imports were found. */
  readonly #roots = new Set<string>();

  constructor(main: string, read: ReadFile, cwd: string) {
    this.#main = main;
    this.#read = read;
    this.#cwd = cwd === "" ? "" : cwd.replace(/[\\/]?$/, "/");
    this.#add(main, joinPath("", main));
  }

  textOf(name: string): string | undefined {
    return this.#texts.get(name);
  }

  nameOf(path: string, importer: string): string {
    const isRelative = path.startsWith(".");
    if (!isRelative && this.#places.has(path)) return path;
    const folder = folderOf(this.#places.get(importer) ?? "");
    const folders = isRelative ? [folder] : [...foldersAbove(folder), ...this.#roots];
    for (const root of folders) {
      const place = joinPath(root, path);
      const known = this.#names.get(this.#absolute(place));
      if (known !== undefined) return known;
      const content = this.#read(place);
      if (content === undefined) continue;
      if (!isRelative) this.#roots.add(root);
      const name = isRelative ? this.#nameFor(path, importer) : path;
      this.#add(name, place);
      this.#texts.set(name, decodeText(content));
      return name;
    }
    return path;
  }

  #add(name: string, place: string): void {
    this.#places.set(name, place);
    this.#names.set(this.#absolute(place), name);
  }

  #absolute(place: string): string {
    return isAbsolute(place) ? place : joinPath(this.#cwd, place);
  }

  /** A name as protoc would have it. The folder of the main file has none, and where it is on this machine must not show. */
  #nameFor(path: string, importer: string): string {
    const folder = importer === this.#main ? "" : folderOf(importer);
    let name = joinPath(folder, path).replace(/^(?:\.\.\/)+/, "");
    while (this.#places.has(name)) name = `other/${name}`;
    return name;
  }
}
