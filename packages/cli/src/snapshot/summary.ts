/**
 * Reduces the findings of a comparison to one entry for each edit. Several findings can follow from one edit, and a
 * compatible edit may have none.
 */
import { isDeepStrictEqual } from "node:util";
import { fieldSegment } from "@pipit/codec/internal";
import { judgeMethod } from "./compare-snapshots.ts";
import { type Difference, differencesOf } from "./differences.ts";
import type { Finding } from "./finding.ts";
import type { MethodSnapshot, Snapshot } from "./snapshot.ts";
import { staleParts } from "./stale-parts.ts";

/** What a check says about one place of one method. */
export interface Entry {
  readonly label: "added" | "removed" | "changed" | "not judged" | "warning" | "accepted" | "breaking";
  readonly method: string;
  /** Such as `request.lines[].sku`. Empty for the method itself. */
  readonly place: string;
  /** The fields or values that the entry is about, by which the uses of a shared schema are recognized. */
  readonly subject: string;
  /** The words before the place, such as `"refunded" to `. */
  readonly before: string;
  /** The words after the place, with their punctuation, such as `: is now optional`. */
  readonly after: string;
}

/** The result of comparing two snapshots. */
export interface Summary {
  readonly entries: readonly Entry[];
  /** The names that `--accept` needs to let the check pass. Empty if it passes. */
  readonly unaccepted: readonly string[];
  /** Whether a new client may fail, or lose a value, with an old server. */
  readonly needsNewServers: boolean;
}

export function summarize(old: Snapshot, now: Snapshot): Summary {
  const methods = Object.keys({ ...old.methods, ...now.methods }).map((name) => {
    const findings = judgeMethod(name, old, now);
    const names = findings.flatMap(({ unaccepted = [] }) => unaccepted);
    return {
      findings,
      entries: entriesOf(name, old.methods[name], now.methods[name], findings),
      // A method's name also accepts its risks.
      unaccepted: names.includes(name) ? [name] : [...new Set(names)],
    };
  });
  const entries = methods.flatMap((method) => method.entries);
  return {
    entries,
    unaccepted: methods.flatMap(({ unaccepted }) => unaccepted),
    needsNewServers:
      entries.some(({ label }) => label === "added") ||
      methods.some(({ findings }) => findings.some(({ level }) => level === "note")),
  };
}

/** An entry whose place still starts with the method's name. */
type Statement = Pick<Entry, "label" | "after"> & {
  readonly path: string;
  readonly before?: string;
  readonly subject?: string | undefined;
};

function entriesOf(
  method: string,
  old: MethodSnapshot | undefined,
  now: MethodSnapshot | undefined,
  findings: readonly Finding[],
): Entry[] {
  if (old === undefined) return [{ label: "added", method, place: "", subject: "", before: "", after: "" }];
  const differences = now === undefined || isDeepStrictEqual(old, now) ? [] : differencesOf(method, old, now);
  // The finding of a possible rename or move names the field that was removed, and one name accepts both.
  const lost = findings.flatMap(({ path, lost: names = [] }) => names.map((name) => path + fieldSegment(name)));
  const printed = findings.filter((finding) => isRejection(finding) || !lost.includes(finding.path));
  const findingsAt = Map.groupBy(printed, ({ path }) => path);
  const differencesAt = Map.groupBy(differences, ({ path }) => path);
  const statements = [...new Set([...differencesAt.keys(), ...findingsAt.keys()])].flatMap((path) =>
    statementsAt(path, findingsAt.get(path) ?? [], differencesAt.get(path) ?? []),
  );
  // An edit such as a reordering, or a looser pattern, has neither a finding nor a difference.
  const [other] = statements.length === 0 && now !== undefined ? staleParts({ [method]: old }, { [method]: now }) : [];
  if (other !== undefined) statements.push({ label: "changed", path: other.path, after: "" });
  return statements.map(({ label, path, subject, before = "", after }) => {
    const place = path.slice(method.length + 1);
    return { label, method, place, subject: subject ?? /\.[^.]*$/.exec(place)?.[0] ?? "", before, after };
  });
}

function isFailure({ level }: Finding): boolean {
  return level === "breaking" || level === "accepted";
}

/** Whether a finding makes calls fail, as opposed to a risk that they lose a value. */
function isRejection(finding: Finding): boolean {
  return isFailure(finding) && finding.risk === undefined;
}

/**
 * Chooses what to say about one path. A failure hides everything else, and a changed type hides its consequences for
 * clients. It does not hide those for stored replies, since a user who knows that no old client remains accepts both.
 */
function statementsAt(path: string, findings: readonly Finding[], differences: readonly Difference[]): Statement[] {
  const failures = findings.filter(isFailure);
  const retyped = differences.find((each) => each.type === "other type");
  const rejection = failures.find(isRejection);
  if (retyped?.isMismatch === true && rejection !== undefined) {
    const stored = failures.filter(({ concernsStoredReplies }) => concernsStoredReplies);
    return [{ ...rejection, text: retyped.text }, ...stored].map(stated);
  }
  if (failures.length > 0) return failures.map(stated);
  const others = findings.filter(({ level }) => level !== "note");
  const edits = differences.flatMap((difference): Statement[] => {
    if (difference.type === "new field")
      return [{ label: "added", path, after: difference.isOptional ? " (optional)" : "" }];
    if (difference.type !== "new values") return [{ label: "changed", path, after: `: ${difference.text}` }];
    const values = difference.values.join(", ");
    const pronoun = difference.values.length === 1 ? "it" : "them";
    const hasFallback = others.some(({ edit }) => edit === "new values");
    const after = hasFallback ? `. Old clients read ${pronoun} as their fallback` : "";
    return [{ label: "added", path, subject: values, before: `${values} to `, after }];
  });
  const namesValues = differences.some(({ type }) => type === "new values");
  const statements = [...edits, ...others.filter(({ edit }) => !(edit === "new values" && namesValues)).map(stated)];
  return statements.length > 0 ? statements : findings.map(stated);
}

function stated({ level, path, text, rule, edit, lost }: Finding): Statement {
  if (edit === "added" || edit === "removed") return { label: edit, path, after: `. ${text}` };
  const label = level === "note" ? "changed" : level === "not judged" && rule !== undefined ? labelOfRule(rule) : level;
  return { label, path, subject: lost?.join(), after: `: ${text}` };
}

function labelOfRule(rule: Finding["rule"]): Entry["label"] {
  return rule === "doubtful" ? "warning" : "changed";
}
