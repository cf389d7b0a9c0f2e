// Tries every value for every option, and prints one line of JSON for each. An argument selects options by a pattern:
// node --conditions=pipit-source --import tsx main.ts 'RetryOptions|graceMs'
import { judge, type Verdict } from "./judge.ts";
import { type Outcome, prepareProcess, runTrial } from "./run-trial.ts";
import { usesOf } from "./sites.ts";
import { listOptions, type Option } from "./table.ts";
import type { Use } from "./trial.ts";
import { show, valuesFor } from "./values.ts";

/** A line of the output. */
export interface Result {
  /** Such as `ServerOptions.id`. */
  readonly option: string;
  readonly site: string;
  readonly value: string;
  readonly verdict: Verdict;
  /** For comparing two versions of Pipit. */
  readonly outcome: Outcome;
}

/** Runs each value once, since many are compared with the same meaning. */
function outcomesOf(use: Use, option: Option, idleTurns: number): (value: unknown) => Promise<Outcome> {
  const known = new Map<unknown, Outcome>();
  return async (value) => {
    const outcome = known.get(value) ?? (await runTrial(use, option, value, idleTurns));
    known.set(value, outcome);
    return outcome;
  };
}

async function sweep(option: Option, site: string, use: Use): Promise<void> {
  const quick = outcomesOf(use, option, 3);
  for (const value of valuesFor(option)) {
    let verdict = await judge(option, value, quick);
    // A busy kernel may deliver a packet after virtual time has passed, so a slower run must confirm a fault.
    if (verdict.type === "wrong") verdict = await judge(option, value, outcomesOf(use, option, 50));
    const result: Result = {
      option: `${option.owner}.${option.name}`,
      site,
      value: show(value),
      verdict,
      outcome: await quick(value),
    };
    await new Promise((resolve) => process.stdout.write(`${JSON.stringify(result)}\n`, resolve));
  }
}

const pattern = new RegExp(process.argv[2] ?? "");
const options = listOptions().filter(({ owner, name }) => pattern.test(`${owner}.${name}`));
prepareProcess();
for (const option of options) {
  for (const [site, use] of Object.entries(usesOf(option))) await sweep(option, site, use);
}
process.exit();
