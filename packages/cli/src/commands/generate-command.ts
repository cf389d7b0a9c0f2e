/** The `pipit generate` command: it writes a TypeScript module from IDL files, or checks that one is up to date. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { decodeText } from "@pipit/formats/internal";
import { type CommandOptions, UsageError } from "../shell/command-line.ts";
import { type ImportOptions, isGeneratedModule } from "../idl/contract-writer.ts";
import { wildcard } from "../idl/java/class-path.ts";
import { generateJava } from "../idl/java/generate-java.ts";
import { isClassPath } from "../idl/java/java-services.ts";
import { movedNames } from "../idl/java/moved-names.ts";
import { gainedDefaults } from "../idl/gained-defaults.ts";
import { generateProto } from "../idl/proto/generate-proto.ts";
import { generateThrift } from "../idl/thrift/generate-thrift.ts";
import { readIfThere } from "../shell/node-files.ts";
import { expandGlob, isFolder, isGlob, pathsBelow } from "../support/paths.ts";
import type { Terminal } from "../shell/terminal.ts";

/** Returns the source of the module for the given files. */
export function generateModule(given: readonly string[], options: ImportOptions): string {
  const inputs = given.flatMap(expandInput);
  if (inputs.some(isClassPath)) return generateJava(inputs, options);
  // Protobuf takes any other file, because descriptor sets have no fixed extension.
  const generate = /\.thrift$/i.test(inputs[0] as string) ? generateThrift : generateProto;
  return generate(inputs, readIfThere, options);
}

/** Replaces a pattern by its matches, and a folder by its IDL files. Java's `lib/*` is left to the class path. */
function expandInput(input: string): readonly string[] {
  if (!isGlob(input)) return idlFilesIn(input) ?? [input];
  if (wildcard.test(input) && !isGlob(dirname(input))) return idlFilesIn(dirname(input)) ?? [input];
  const matches = expandGlob(input);
  if (matches.length === 0) throw new Error(`There is no file that matches ${input}`);
  if (!matches.some(isFolder)) return matches;
  // A pattern such as `api/**` also matches documentation, which is ignored as it is inside a folder.
  return idlFilesAmong(matches.flatMap((path) => (isFolder(path) ? pathsBelow(path, "files") : path))) ?? matches;
}

function idlFilesIn(folder: string): readonly string[] | undefined {
  return isFolder(folder) ? idlFilesAmong(pathsBelow(folder, "files")) : undefined;
}

/** The `.proto` files, or else the `.thrift` files. Undefined if there are none, or if there are Java classes. */
function idlFilesAmong(names: readonly string[]): readonly string[] | undefined {
  if (names.some((name) => /\.(?:class|[jw]ar)$/i.test(name))) return undefined;
  return [/\.proto$/i, /\.thrift$/i]
    .map((type) => names.filter((name) => type.test(name)))
    .find(({ length }) => length);
}

/** Writes a module to `--out`, or prints it. With `--check`, only returns whether the file is up to date. */
export async function writeModule(text: string, { out, check }: CommandOptions, terminal: Terminal): Promise<boolean> {
  if (out === undefined) {
    await terminal.print(text);
    return true;
  }
  if (isFolder(out) || /\.(?:proto|thrift|jar)$/i.test(out)) {
    throw new UsageError(`--out takes the TypeScript file to write, such as src/api.gen.ts, got ${out}`);
  }
  const old = readIfThere(out);
  // Git may check the file out with CRLF line endings.
  const oldText = old === undefined ? "" : decodeText(old).replaceAll("\r\n", "\n");
  const isSame = oldText === `${text}\n`;
  if (!isSame) assertReplaceable(out, oldText, text);
  if (check && !isSame) {
    terminal.printError(`${out} ${old ? "is out of date" : "does not exist"}. Run the same command without --check`);
    return false;
  }
  if (!isSame) {
    mkdirSync(dirname(out), { recursive: true });
    writeFileSync(out, `${text}\n`);
  }
  await terminal.print(`${out} ${isSame ? "is up to date" : "was written"}`);
  return true;
}

/** @throws Error if replacing the file would lose handwritten code, fill in absent fields, or call other Java overloads */
function assertReplaceable(out: string, oldText: string, text: string): void {
  if (oldText.trim() !== "" && !isGeneratedModule(oldText)) {
    throw new Error(`${out} was not written by pipit generate. Choose another --out, or delete the file`);
  }
  const fields = gainedDefaults(oldText, text);
  if (fields.length > 0) {
    throw new Error(
      `${out} is kept, because absent fields would decode to their declared defaults. If your code tests them for ` +
        "undefined, as a partial update does, add --no-defaults. Otherwise delete the module, and generate it again:\n" +
        `  ${fields.join(", ")}`,
    );
  }
  const moves = movedNames(oldText, text);
  if (moves.length === 0) return;
  const advice =
    "Delete it, generate it again, and update the callers of these names and the contracts that use its idl:";
  throw new Error([`${out} is kept, because names would mean other overloads. ${advice}`, ...moves].join("\n  "));
}
