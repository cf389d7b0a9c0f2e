import type { Outcome } from "./run-trial.ts";
import { isSetByUse } from "./sites.ts";
import type { Option } from "./table.ts";
import { isCorrect, meaningsOf, omitted } from "./values.ts";

/** How Pipit has treated a value. */
export type Verdict = { readonly type: "works" | "refused" } | { readonly type: "wrong"; readonly why: string };

const wrong = (why: string): Verdict => ({ type: "wrong", why });

/** Decides whether a value does what a person means, or an error names its option. */
export async function judge(
  option: Option,
  value: unknown,
  outcomeOf: (value: unknown) => Promise<Outcome>,
): Promise<Verdict> {
  const usual = await outcomeOf(omitted);
  if (usual.hasFailed || usual.isStuck || usual.warnings.length > 0) {
    return wrong(`the use must work without the option: ${JSON.stringify(usual)}`);
  }
  const outcome = await outcomeOf(value);
  const namesOption = (text: string): boolean => new RegExp(`\\b${option.name}\\b`).test(text);
  const warnings = outcome.warnings.filter(namesOption);
  if (outcome.blocked.length > 0) return wrong(`reaches for ${JSON.stringify(outcome.blocked[0])}`);
  if (outcome.crash !== undefined) return wrong(`crashes: ${outcome.crash}`);
  if (outcome.hasFailed && outcome.errors.some(namesOption)) return { type: "refused" };
  if (warnings.length > 0) return wrong(`only warns: ${warnings[0]}`);
  if (outcome.isStuck) return wrong("hangs or spins");
  if (isCorrect(option, value)) return { type: "works" };

  // A use may set the option itself, so that only `undefined` gives the default.
  const unset = isSetByUse(option) ? undefined : omitted;
  const meanings = meaningsOf(option, value).map((meaning) => (meaning === omitted ? unset : meaning));
  for (const meaning of meanings) {
    if (differenceOf(outcome, await outcomeOf(meaning)) === undefined) return { type: "works" };
  }
  return wrong(differenceOf(outcome, usual) ?? "is accepted in silence");
}

function differenceOf(actual: Outcome, expected: Outcome): string | undefined {
  const index = actual.observations.findIndex((line, i) => line !== expected.observations[i]);
  if (index >= 0) return `${actual.observations[index]}, instead of ${expected.observations[index]}`;
  if (actual.hasFailed === expected.hasFailed && actual.observations.length === expected.observations.length)
    return undefined;
  return `fails: ${actual.errors.join("; ")}`;
}
