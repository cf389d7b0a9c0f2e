/** The commands that work on `.proto` and `.thrift` files: `pipit import`, `export` and `check`. */
import { readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import type { ReadFile } from "@pipit/formats/internal";
import { type CommandOptions, UsageError } from "../shell/command-line.ts";
import { moduleOfFile } from "../contracts/contracts.ts";
import { limitsOfIdl, missingInRevision } from "./check-help.ts";
import type { Terminal } from "../shell/terminal.ts";
import { acceptance, acceptingComments, type IdlFinding, nameOf, withAccepted } from "../idl/accepted.ts";
import { isRenumbering } from "../idl/breaks.ts";
import type { ImportOptions } from "../idl/contract-writer.ts";
import type { ContractModule } from "../idl/export.ts";
import type { IdlFormat } from "../idl/format.ts";
import { isUnversioned, readFromGit, readIfThere } from "../shell/node-files.ts";
import { protoFormat } from "../idl/proto/proto-format.ts";
import { thriftFormat } from "../idl/thrift/thrift-format.ts";

/** The import, export and check operations of each IDL (Protobuf, Thrift), by file extension. */
const formats: Readonly<Record<string, IdlFormat>> = { ".proto": protoFormat, ".thrift": thriftFormat };

function formatOf(
  path: string,
  { includePaths = [] }: ImportOptions,
  expected = ".json, .proto or .thrift",
): IdlFormat {
  const format = Object.entries(formats).find(([extension]) => path.toLowerCase().endsWith(extension))?.[1];
  if (format !== undefined) return format.withIncludes(includePaths);
  throw new UsageError(`Unsupported file type: ${path}. Expected ${expected}`);
}

/** Prints the services of a file as contracts. */
export async function importFile(path: string, options: ImportOptions, terminal: Terminal): Promise<void> {
  await terminal.print(formatOf(path, options, ".proto or .thrift").importFile(path, readIfThere, options));
}

/** Exports a module's contracts to an IDL file. On errors, returns false and leaves the file unchanged. */
export async function exportFile(
  contract: string,
  path: string,
  options: CommandOptions,
  terminal: Terminal,
): Promise<boolean> {
  const format = formatOf(path, options);
  const exported = format.exportFile(await moduleOfFile(contract), path, readIfThere, options);
  const { notes, problems } = exported;
  if (problems.length > 0) {
    for (const problem of problems) terminal.printError(problem);
    terminal.printError(`${path} was not changed`);
    return false;
  }
  const text = withAccepted(exported.text, options.accept);
  const old = readIfThere(path);
  const isSame = old !== undefined && Buffer.from(text).equals(old);
  if (!isSame) writeFileSync(path, text);
  for (const note of notes) await terminal.print(note);
  await terminal.print(`${path} ${isSame ? "is up to date" : "was written"}`);
  return true;
}

/** Prints the mismatches between contracts and an IDL file, and breaking changes. Returns true if there are none. */
export async function checkFile(
  contract: string,
  path: string,
  options: CommandOptions,
  terminal: Terminal,
): Promise<boolean> {
  const { against } = options;
  const format = formatOf(path, options);
  const module = await moduleOfFile(contract);
  const mismatches = format.mismatches(module, path, readIfThere);
  const matches = mismatches.length === 0;
  const changes =
    against === undefined ? undefined : judgeChanges({ contract, module, path, matches, against }, options);
  const passes = matches && changes?.passes !== false;
  for (const line of [...mismatches, ...(changes?.lines ?? [])]) await terminal.print(line);
  // Without a revision, the file may be a third party's, of whose services the contracts use only some.
  const uncovered = against === undefined ? format.uncovered(module, path, readIfThere) : [];
  const unverified = [...uncovered, ...format.unverified(module, path, readIfThere)];
  for (const line of mergedByReason(unverified)) await terminal.print(`Not verified: ${line}`);
  const reservation = unverified.length === 0 ? "" : ", as far as it was verified";
  if (!passes) return false;
  const clients = against === undefined ? "" : `. Compatible with the ${format.name} clients of ${against}`;
  const except = changes?.lines.length ? ", apart from what was accepted" : "";
  await terminal.print(`${basename(contract)} matches ${path}${reservation}${clients}${except}`);
  await terminal.print(limitsOfIdl);
  return true;
}

/** Merges the lines of the form `PLACE: REASON` that have the same reason, as the uses of a shared schema do. */
function mergedByReason(lines: readonly string[]): string[] {
  const reasonOf = (line: string): string => /: .*/s.exec(line)?.[0] ?? "";
  return [...Map.groupBy(lines, reasonOf)].map(
    ([reason, group]) => group.map((line) => line.slice(0, line.length - reason.length)).join(", ") + reason,
  );
}

/** An IDL file, the contracts that use it, and the git revision with which a check compares it. */
interface Comparison {
  /** The path of `module`. */
  readonly contract: string;
  readonly module: ContractModule;
  readonly path: string;
  /** Whether the contracts match the file. Otherwise the values that they may lose are unknown. */
  readonly matches: boolean;
  readonly against: string;
}

/** Extends a revision with today's content of the files that the repository of `beside` does not version. */
function withUnversioned(readRevision: ReadFile, beside: string): ReadFile {
  return (path) => readRevision(path) ?? (isUnversioned(path, beside) ? readIfThere(path) : undefined);
}

/** Judges what has changed for the clients of a revision, and returns the lines to print. */
function judgeChanges(
  { contract, module, path, matches, against }: Comparison,
  options: CommandOptions,
): { readonly passes: boolean; readonly lines: readonly string[] } {
  const { includePaths } = options;
  const readRevision = readFromGit(against, path);
  const old = readRevision(path);
  if (old === undefined) return { passes: false, lines: [missingInRevision(path, against)] };
  const format = formatOf(path, options);
  // An unversioned import could hide the revision's own version in a later folder of the search.
  const readOld = format.canParse(path, readRevision) ? readRevision : withUnversioned(readRevision, path);
  const risksSince = (read: ReadFile): readonly string[] =>
    matches ? format.risks(module, path, readIfThere, read) : [];
  const now = readFileSync(path);
  const isAccepted = acceptance(old, now);
  const isOpen = (finding: IdlFinding): boolean => !isAccepted(finding);
  const breaks = format.breaks(module, path, readIfThere, readOld).map((text): IdlFinding => ({ text, kind: "break" }));
  const isBroken = breaks.some(isOpen);
  const permanent = risksSince(readIfThere);
  const asRisk = (text: string): IdlFinding => ({ text, kind: permanent.includes(text) ? "always" : "strict" });
  const uncovered = format.uncovered(module, path, readIfThere).map((text): IdlFinding => ({ text, kind: "always" }));
  // Risks are listed also beside a break, so that one command can accept everything.
  const findings = [...breaks, ...risksSince(readOld).map(asRisk), ...uncovered];
  const failures = findings.filter(isOpen);
  const lines = [
    ...findings.filter(isAccepted).map(({ text }) => `accepted: ${text}`),
    ...failures.map(({ text }) => text),
  ];
  if (failures.length === 0) return { passes: true, lines };
  if (failures.some(({ text }) => isRenumbering(text))) {
    const remedy = `A number must not change: restore ${path} from git, and export again`;
    return { passes: false, lines: [...lines, `This breaks ${format.name} clients of ${against}. ${remedy}`] };
  }

  const names = [...new Set(failures.map(nameOf))];
  const command = [
    `pipit export ${contract} ${path}`,
    ...includePaths.map((folder) => `-I ${folder}`),
    ...names.map((name) => `--accept ${name}`),
  ].join(" ");
  const verdict = isBroken
    ? `This breaks ${format.name} clients of ${against}. If that is intended`
    : `${format.name} clients of ${against} may lose values. If that is harmless`;
  // An export removes the fields that the contracts lack, and cannot write a `.thrift` for validators.
  const byHand = [`If you maintain ${path} by hand, append this to it instead:`, ...acceptingComments(now, names)];
  return { passes: false, lines: [...lines, `${verdict}, run "${command}"`, ...byHand] };
}
