/** `pipit export` and `pipit check` for `.json` files. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { type CommandOptions, UsageError } from "../shell/command-line.ts";
import { moduleOfFile } from "../contracts/contracts.ts";
import { isInGitHistory, readFromGit, readIfThere } from "../shell/node-files.ts";
import { limitsOfSnapshots, missingInRevision } from "./check-help.ts";
import type { Terminal } from "../shell/terminal.ts";
import { isStrictNameIn } from "../snapshot/accepted.ts";
import { describeMethods } from "../snapshot/describe-methods.ts";
import { entryLines, staleLines, undescribedLines, verdict } from "../snapshot/report.ts";
import { formatSnapshot, formatVersion, parseSnapshot, type Snapshot, sortedTable } from "../snapshot/snapshot.ts";
import { staleParts } from "../snapshot/stale-parts.ts";
import { summarize } from "../snapshot/summary.ts";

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
    const isKnown = known.some((method) => method === name || isStrictNameIn(method, name));
    // An earlier export may already have dropped a removed method.
    if (!isKnown && !(name.includes("/") && isInGitHistory(JSON.stringify(name), path))) {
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
    writeFileSync(path, formatSnapshot(snapshot));
  }
  for (const line of undescribedLines(snapshot)) await terminal.print(line);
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
  const now = { ...stored, methods };
  const stale = staleParts(stored.methods, methods);
  const warnings = undescribedLines(now, old);
  const print = async (lines: readonly string[]): Promise<void> => {
    for (const line of lines) await terminal.print(line);
  };
  if (against === undefined || old === undefined) {
    const reason = against === undefined ? "pass --against REF" : missingInRevision(path, against);
    const state = stale.length === 0 ? `${path} is up to date. ` : "";
    await print([...warnings, ...staleLines(stale, path, exportCommand), `${state}No clients were checked: ${reason}`]);
    return stale.length === 0 && against === undefined;
  }
  const summary = summarize(old, now);
  const passes = stale.length === 0 && summary.unaccepted.length === 0;
  // The entries already name the edits, so a stale method gets its path only for the advice on computed defaults.
  const staleMethods = stale.map((part) => (part.isDefault ? part : { ...part, path: part.method }));
  await print([
    ...entryLines(summary.entries, now),
    ...warnings,
    verdict(summary, { old, now, against, exportCommand }),
    ...staleLines(staleMethods, path, exportCommand),
    ...(passes && warnings.length === 0 ? [limitsOfSnapshots] : []),
  ]);
  return passes;
}

function readSnapshot(path: string): Snapshot | undefined {
  const bytes = readIfThere(path);
  return bytes === undefined || bytes.length === 0 ? undefined : parseSnapshot(bytes, path);
}

function readRevision(path: string, revision: string): Snapshot | undefined {
  const bytes = readFromGit(revision, path)(path);
  return bytes === undefined ? undefined : parseSnapshot(bytes, `${path} in ${revision}`);
}
