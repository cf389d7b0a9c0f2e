// Shortens turbo's output of the workspaces' test runs, in which each line begins with the name of its task.
import { stripVTControlCharacters } from "node:util";

/** A task's progress and counts, and what turbo and npm print around it. Any other line may explain a failure. */
const routineOfTask = /^(ok {4}|# [a-z]+ \d+$|SKIPPED |cache (miss|hit|bypass)|> |npm (error|ERR!)|$)/;
const routineOfTurbo = /^\s*(•|turbo \d|Tasks:|Cached:|Time:|$)/;

/** Returns what to print for a line of turbo's output, or undefined if it is routine. */
export function briefLine(colored: string): string | undefined {
  const line = stripVTControlCharacters(colored).trimEnd();
  const [, workspace, text = ""] = /^(\S+?):test\S*: ?(.*)/.exec(line) ?? [];
  if (workspace === undefined) return routineOfTurbo.test(line) ? undefined : line;
  return routineOfTask.test(text) ? undefined : `${workspace === "//" ? "repository" : workspace}: ${text}`;
}

/** What all tasks have reported. */
export interface TestSummary {
  /** One line for each reason to skip tests, and for each file that failed. */
  readonly notes: readonly string[];
  /** The number of files, and the counts of node:test, such as `pass`. */
  readonly totals: ReadonlyMap<string, number>;
}

/** Adds up turbo's whole output. */
export function summaryOf(output: string): TestSummary {
  const text = stripVTControlCharacters(output).replaceAll(/^\S+: /gm, "");
  const skips = sumsOf(text, /^SKIPPED (?<count>\d+) of \S+: (?<key>.*)/gm);
  const skipNotes = Array.from(skips, ([reason, count]) => `Skipped ${counted(count, "test")}: ${reason}`);
  const failures = text.match(/^not ok .*/gm) ?? [];
  return { notes: [...skipNotes, ...failures], totals: sumsOf(text, /^# (?<key>[a-z]+) (?<count>\d+)$/gm) };
}

/** Returns "1 test" or "2 tests". */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

function sumsOf(text: string, pattern: RegExp): Map<string, number> {
  const sums = new Map<string, number>();
  for (const { groups } of text.matchAll(pattern)) {
    const { key = "", count } = groups ?? {};
    sums.set(key, (sums.get(key) ?? 0) + Number(count));
  }
  return sums;
}
