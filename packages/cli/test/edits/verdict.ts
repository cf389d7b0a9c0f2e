/** Runs the exports and checks of the manual's CI job on a history, without files or git. */
import { type Service, service } from "@pipit/core";
import type { ContractModule } from "../../src/idl/export.ts";
import type { IdlFormat } from "../../src/idl/format.ts";
import { protoFormat } from "../../src/idl/proto/proto-format.ts";
import { thriftFormat } from "../../src/idl/thrift/thrift-format.ts";
import { notJudgedInIdl, notJudgedInSnapshot } from "../../src/commands/check-help.ts";
import { changesOf, judgeMethod } from "../../src/snapshot/compare-snapshots.ts";
import { isBreaking } from "../../src/snapshot/finding.ts";
import { type MessageSnapshot, messagesOf } from "../../src/snapshot/snapshot.ts";
import { snapshotOf } from "../snapshot/findings-of.ts";
import type { Type } from "./model.ts";
import type { History } from "./random-edits.ts";
import { methodOf } from "./source-code.ts";

export type Version = "old" | "now";

/** What a check prints about one file. */
export interface Verdict {
  readonly failures: readonly string[];
  readonly notJudged: string;
  /** The lines that start with "Not verified", without these words. */
  readonly unverified: readonly string[];
}

/** An exported `.proto` or `.thrift`, with its text in both versions. */
interface CheckedFile extends Verdict, Readonly<Record<Version, string>> {}

/** A history whose snapshot has risks at most, and no break. It has only the files that export without a break. */
export interface Trial extends Readonly<Record<Version, Service>> {
  readonly history: History;
  /** Whether the check has judged every change, and neither version has code that a snapshot does not show. */
  readonly isAllJudged: boolean;
  readonly snapshot: Verdict;
  readonly grpc: CheckedFile | undefined;
  readonly thrift: CheckedFile | undefined;
}

/** Returns undefined if the snapshot has a break. */
export function trialOf(history: History): Trial | undefined {
  const { seed, library, part } = history;
  const contractOf = (type: Type) => service(`seed${seed}.Api${seed}`, { run: methodOf(type, library, part) });
  const [old, now] = [contractOf(history.old), contractOf(history.now)];
  const [before, after] = [snapshotOf(old.methods.run), snapshotOf(now.methods.run)];
  const findings = changesOf("S/m", before, after);
  if (findings.some(isBreaking)) return undefined;
  const failures = judgeMethod("S/m", before, after)
    .filter(isBreaking)
    .map(({ path, text }) => `${path}: ${text}`);
  const versions = [...history.retired.map(contractOf), old, ...history.skipped.map(contractOf), now];
  return {
    history,
    old,
    now,
    isAllJudged:
      !findings.some(({ level }) => level === "not judged") &&
      ![before, after].some(({ methods }) => messagesOf(methods).values().some(hasUnjudgedRule)),
    snapshot: { failures, notJudged: notJudgedInSnapshot, unverified: [] },
    grpc: checkedFile(protoFormat, versions, { old, now }),
    // A .thrift has no streams, and its export needs codecs.
    thrift: library === "zod" || part === "item" ? undefined : checkedFile(thriftFormat, versions, { old, now }),
  };
}

/** The hidden rules whose content the check compares as inner schemas. */
const innerRules = ["a rule after a transform", "the elements of a Set", "the entries of a Map"];

function hasUnjudgedRule({ hiddenRules = {}, innerSchemas = {} }: MessageSnapshot): boolean {
  const rules = Object.values(hiddenRules).flat();
  return rules.some((rule) => !innerRules.includes(rule)) || Object.values(innerSchemas).flat().some(hasUnjudgedRule);
}

export function moduleOf(contract: Service): ContractModule {
  return { contracts: [contract], names: new Map() };
}

/** Reads `text` from any path. */
export function reader(text: string | undefined): () => Uint8Array | undefined {
  return () => (text === undefined ? undefined : Buffer.from(text));
}

/** Exports each version over the one before, and checks the last against the client's. */
function checkedFile(
  format: IdlFormat,
  versions: readonly Service[],
  deployed: Record<Version, Service>,
): CheckedFile | undefined {
  let [old, now] = ["", ""];
  for (const contract of versions) {
    const text = exported(format, contract, now || undefined);
    if (text === undefined) return undefined;
    now = text;
    if (contract === deployed.old) old = text;
  }
  const file = [moduleOf(deployed.now), "api", reader(now)] as const;
  if (format.mismatches(...file).length > 0 || format.breaks(...file, reader(old)).length > 0) return undefined;
  return {
    old,
    now,
    failures: format.risks(...file, reader(old)),
    notJudged: notJudgedInIdl,
    unverified: format.unverified(...file),
  };
}

/** Returns the new text of a file, or undefined if the export refuses the contract. */
function exported(format: IdlFormat, contract: Service, old: string | undefined): string | undefined {
  try {
    const { text, problems } = format.exportFile(moduleOf(contract), "api", reader(old));
    return problems.length === 0 ? text : undefined;
  } catch (error) {
    // An enum value has the number of a removed one.
    if (error instanceof SyntaxError && error.message.includes("this number is reserved")) return undefined;
    throw error;
  }
}
