/** Finds Java classes in jars and class folders, as the JVM's class path does. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { type ClassCode, type ClassFile, parseClassFile } from "./class-file.ts";
import { type JavaType, resolver } from "./signature.ts";
import { readZip, type ZipEntries } from "./zip.ts";

/** The largest class file, and the total size of one jar's nested jars, in bytes. They stop zip bombs. */
const maxClassBytes = 16 * 2 ** 20;
const maxNestedBytes = 1024 * 2 ** 20;

/** Matches Java's wildcard for all jars of a folder, `lib/*`, where no shell has expanded it. */
export const wildcard: RegExp = /(?:^|[\\/])\*$/;

/** The classes of some jars and folders. If several have the same class, the first wins. */
export class ClassPath {
  /** The classes that were requested but cannot be parsed. They count as missing. */
  readonly malformed: Map<string, Error> = new Map();
  readonly #readers = new Map<string, (withCode: boolean) => ClassFile>();

  /** Lists the classes of jars and folders, without parsing them yet. @throws Error if one cannot be read */
  constructor(paths: readonly string[]) {
    const listed = paths.flatMap((path) => (wildcard.test(path) ? jarsIn(dirname(path)) : path));
    for (const path of new Set([...listed, ...listed.flatMap(jarsIn)])) {
      const entries = reading(path, () => entriesOf(path));
      this.#add(path, entries, true);
    }
  }

  #add(archive: string, entries: ZipEntries, isOuter: boolean): void {
    for (const [path, extract] of entries) {
      // Spring Boot jars and wars keep their own classes in a folder.
      const name = /^(?!META-INF)(?:(?:BOOT|WEB)-INF\/classes\/)?(.+)\.class$/s.exec(path)?.[1]?.replaceAll("/", ".");
      if (name === undefined || this.#readers.has(name) || isResourceFork(path)) continue;
      let file: ClassFile | undefined;
      let code: ClassFile | undefined;
      const parse = (withCode: boolean): ClassFile =>
        reading(`${path} in ${archive}`, () => ({ ...parseClassFile(extract(maxClassBytes), withCode), name }));
      this.#readers.set(name, (withCode) => (withCode ? (code ??= parse(true)) : (file ??= parse(false))));
    }
    let bytesLeft = maxNestedBytes;
    for (const [path, extract] of entries) {
      if (!isOuter || !/^(?:BOOT|WEB)-INF\/lib\/.+\.jar$/.test(path)) continue;
      const name = `${path} in ${archive}`;
      const jar = reading(name, () => extract(bytesLeft));
      bytesLeft -= jar.length;
      this.#add(
        name,
        reading(name, () => readZip(jar)),
        false,
      );
    }
  }

  /** Returns a class by its binary name, or undefined if it is missing or {@link malformed}. */
  get(name: string): ClassFile | undefined {
    try {
      return this.malformed.has(name) ? undefined : this.#readers.get(name)?.(false);
    } catch (error) {
      this.malformed.set(name, error as Error);
      return undefined;
    }
  }

  /** Like {@link get}, with the bytecode. Separate, so that {@link all} does not keep every class file in memory. */
  codeOf(name: string): ClassCode | undefined {
    return this.get(name) && (this.#readers.get(name)?.(true) as ClassCode);
  }

  /** Parses all classes, and returns them sorted by name. */
  all(): ClassFile[] {
    return [...this.#readers.keys()].sort().flatMap((name) => this.get(name) ?? []);
  }

  /** Returns a type and its supertypes by name, with their type arguments. The superclass chain comes first. */
  supertypes(type: JavaType, found: Map<string, JavaType> = new Map()): ReadonlyMap<string, JavaType> {
    if (found.has(type.name)) return found;
    found.set(type.name, type);
    const signature = this.get(type.name)?.signature;
    if (signature === undefined) return found;
    for (const parent of signature.types.map(resolver(signature, type.args))) this.supertypes(parent, found);
    return found;
  }
}

/** Whether a file is the metadata that macOS stores beside another file: `._User.class`. */
function isResourceFork(path: string): boolean {
  return /(?:^|\/)\._[^/]*$/.test(path);
}

/** Lists the jars directly in a folder; none if `path` is a file. */
function jarsIn(path: string): string[] {
  const names = reading(path, () => (statSync(path).isDirectory() ? readdirSync(path) : []));
  return names
    .filter((name) => /\.jar$/i.test(name) && !isResourceFork(name))
    .sort()
    .map((name) => join(path, name));
}

function entriesOf(path: string): ZipEntries {
  if (!statSync(path).isDirectory()) return readZip(readFileSync(path));
  const names = readdirSync(path, { recursive: true, encoding: "utf8" });
  return new Map(names.map((name) => [name.replaceAll("\\", "/"), () => readFileSync(join(path, name))]));
}

/** Runs `read`, and adds the file's name to its errors. */
function reading<T>(file: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    const reason = cause instanceof RangeError ? "it is truncated or corrupt" : (cause as Error).message;
    throw new Error(`Cannot read ${file}: ${reason}`, { cause });
  }
}
