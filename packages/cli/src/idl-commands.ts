/** `pipit import`, `export` and `check`: contracts beside the files in which others write down their services. */
import { writeFileSync } from "node:fs";
import { basename } from "node:path";
import { UsageError } from "./command-line.ts";
import { moduleOfFile } from "./contracts.ts";
import type { Terminal } from "./terminal.ts";
import type { IdlFormat, ImportOptions } from "./idl/format.ts";
import { readFromGit, readIfThere } from "./node-files.ts";
import { protoFormat } from "./idl/proto/proto-format.ts";
import { thriftFormat } from "./idl/thrift/thrift-format.ts";

/** The formats, by the ending of their files. */
const formats: Readonly<Record<string, IdlFormat>> = { ".proto": protoFormat, ".thrift": thriftFormat };

function formatOf(path: string): IdlFormat {
  const format = Object.entries(formats).find(([ending]) => path.toLowerCase().endsWith(ending))?.[1];
  if (format !== undefined) return format;
  throw new UsageError(
    `${path} is no file that this command reads: expected one with ${Object.keys(formats).join(" or ")}`,
  );
}

/** Prints the services of a file as contracts. */
export async function importFile(path: string, options: ImportOptions, terminal: Terminal): Promise<void> {
  await terminal.print(formatOf(path).importFile(path, readIfThere, options));
}

/** Writes the contracts of a module into a file. Returns false, and leaves the file as it is, if they cannot be written. */
export async function exportFile(contract: string, path: string, terminal: Terminal): Promise<boolean> {
  const format = formatOf(path);
  const { text, notes, problems } = format.exportFile(await moduleOfFile(contract), path, readIfThere);
  if (problems.length > 0) {
    for (const problem of problems) terminal.printError(problem);
    terminal.printError(`${path} is left as it was`);
    return false;
  }
  const old = readIfThere(path);
  const isSame = old !== undefined && Buffer.from(text).equals(old);
  if (!isSame) writeFileSync(path, text);
  for (const note of notes) await terminal.print(note);
  await terminal.print(`${path} ${isSame ? "has everything already" : "is written"}`);
  return true;
}

/**
 * Prints what of the contracts does not fit a file, and what in the file breaks clients of an older version. Returns false if there is
 * anything.
 *
 * @param against the older version in git, if it matters
 */
export async function checkFile(
  contract: string,
  path: string,
  against: string | undefined,
  terminal: Terminal,
): Promise<boolean> {
  const format = formatOf(path);
  const module = await moduleOfFile(contract);
  const found = [...format.misfits(module, path, readIfThere)];
  if (against !== undefined) {
    const readOld = readFromGit(against, path);
    if (readOld(path) === undefined) await terminal.print(`${path} is new since ${against}`);
    else found.push(...format.breaks(module, path, readIfThere, readOld));
  }
  for (const line of found) await terminal.print(line);
  if (found.length === 0) await terminal.print(`${basename(contract)} fits ${path}`);
  return found.length === 0;
}
