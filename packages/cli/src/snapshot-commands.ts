/** `pipit export` and `pipit check` for `.json` files. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { type CommandOptions, UsageError } from "./command-line.ts";
import { moduleOfFile } from "./contracts.ts";
import { existsInGit, isInGitHistory, readFromGit, readIfThere } from "./node-files.ts";
import type { Terminal } from "./terminal.ts";
import { compareSnapshots } from "./snapshot/compare-snapshots.ts";
import { describeMethods } from "./snapshot/describe-methods.ts";
import { type Finding, isBreaking } from "./snapshot/finding.ts";
import { formatVersion, parseSnapshot, type Snapshot, sortedTable } from "./snapshot/snapshot.ts";

/** Writes the snapshot of a module's contracts. A file that is up to date keeps its layout. */
export async function exportSnapshot(
  contract: string,
  path: string,
  { accept }: CommandOptions,
  terminal: Terminal,
): Promise<boolean> {
  const methods = describeMethods((await moduleOfFile(contract)).contracts);
  const stored = readSnapshot(path);
  const counts = new Map(Object.entries(stored?.accepted ?? {}));
  const known = Object.keys({ ...methods, ...stored?.methods, ...stored?.accepted });
  for (const name of new Set(accept)) {
    // An earlier export may already have dropped a removed method.
    if (!known.includes(name) && !(name.includes("/") && isInGitHistory(JSON.stringify(name), path))) {
      throw new UsageError(
        `--accept: no method "${name}" in ${contract}, ${path} or its git history. Available methods: ${known.join(", ")}`,
      );
    }
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  const snapshot: Snapshot = { pipitSnapshot: formatVersion, accepted: sortedTable(counts), methods };
  const isSame = isDeepStrictEqual(snapshot, stored);
  if (!isSame) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, `${JSON.stringify(snapshot, undefined, 2)}\n`);
  }
  await terminal.print(`${path} ${isSame ? "is up to date" : "was written"}`);
  return true;
}

/** Returns true if the snapshot is up to date, and the contracts break no client of the revision `against`. */
export async function checkSnapshot(
  contract: string,
  path: string,
  { against }: CommandOptions,
  terminal: Terminal,
): Promise<boolean> {
  const methods = describeMethods((await moduleOfFile(contract)).contracts);
  const stored = readSnapshot(path);
  const exportCommand = `pipit export ${contract} ${path}`;
  if (stored === undefined) throw new Error(`${path} is missing or empty. Run "${exportCommand}", and commit the file`);
  const old = against === undefined ? undefined : readRevision(path, against);
  const stale = Object.keys({ ...stored.methods, ...methods }).filter(
    (name) => !isDeepStrictEqual(stored.methods[name], methods[name]),
  );
  await terminal.print(
    stale.length === 0 ? `${path} is up to date` : `${path} is stale for ${stale.join(", ")}. Run "${exportCommand}"`,
  );

  const now = { ...stored, methods };
  // Compared with itself, a snapshot yields only what no check can judge.
  const findings = compareSnapshots(old ?? now, now);
  for (const line of linesOf(findings)) await terminal.print(line);
  const isBroken = findings.some(isBreaking);
  if (old === undefined) {
    const reason = against === undefined ? "pass --against REF" : `${path} does not exist in ${against}`;
    await terminal.print(`No clients were checked: ${reason}`);
  } else if (isBroken) {
    await terminal.print(
      `This breaks Pipit clients of ${against}. If that is intended, run "${exportCommand} --accept SERVICE/NAME"`,
    );
  } else {
    const exceptions = ["accepted", "not judged"].filter((level) =>
      findings.some((finding) => finding.level === level),
    );
    const except = exceptions.length === 0 ? "" : `, apart from what was ${exceptions.join(" or ")}`;
    await terminal.print(`Compatible with Pipit clients of ${against}${except}`);
  }
  return stale.length === 0 && !isBroken;
}

/** The most important findings come last, where a CI log shows them. */
function linesOf(findings: readonly Finding[]): ReadonlySet<string> {
  const order = ["not judged", "note", "warning", "accepted", "breaking"];
  const sorted = [...findings].sort((a, b) => order.indexOf(a.level) - order.indexOf(b.level));
  return new Set(sorted.map(({ level, path, text }) => `${level}: ${path}: ${text}`));
}

function readSnapshot(path: string): Snapshot | undefined {
  const bytes = readIfThere(path);
  return bytes === undefined || bytes.length === 0 ? undefined : parseSnapshot(bytes, path);
}

function readRevision(path: string, revision: string): Snapshot | undefined {
  const bytes = readFromGit(revision, path)(path);
  if (bytes !== undefined) return parseSnapshot(bytes, `${path} in ${revision}`);
  if (!existsInGit(revision, path)) return undefined;
  throw new Error(`git cannot read ${path} in ${revision}. In a partial clone, fetch the revision's files first`);
}
