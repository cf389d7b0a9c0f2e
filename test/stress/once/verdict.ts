import { violationsOf } from "./checks.ts";
import { type Exception, exceptions } from "./exceptions.ts";
import type { History } from "./history.ts";
import type { Scenario } from "./scenario.ts";

interface Verdict {
  /** The violations that the manual does not admit. */
  readonly failures: string[];
  /** The exceptions that admit the other violations. */
  readonly admittedBy: Exception[];
}

/** Compares a history with the manual. */
export function verdictOf(scenario: Scenario, history: History): Verdict {
  const verdict: Verdict = { failures: [], admittedBy: [] };
  for (const { text, repetition } of violationsOf(scenario, history)) {
    const exception =
      repetition && exceptions.find(({ admits }) => admits({ first: repetition[0], second: repetition[1], scenario }));
    if (exception === undefined) verdict.failures.push(text);
    else verdict.admittedBy.push(exception);
  }
  return verdict;
}
