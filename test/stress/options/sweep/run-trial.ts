import { syncBuiltinESMExports } from "node:module";
import { confineNetwork } from "./confine-network.ts";
import { observeProcess } from "./observe-process.ts";
import type { Option } from "./table.ts";
import { Trial, type Use } from "./trial.ts";
import { omitted } from "./values.ts";

/** What a user sees of a program that has run with one value. */
export interface Outcome
  extends Pick<Trial, "observations" | "warnings" | "errors" | "hasFailed" | "crash" | "blocked"> {
  /** Whether the program hung, spun, or set a timer of NaN. */
  readonly isStuck: boolean;
}

let current: Trial;

/** Replaces parts of Node for the rest of the process. Call it before the first trial. */
export function prepareProcess(): void {
  confineNetwork(() => current);
  observeProcess(() => current);
  syncBuiltinESMExports();
}

/** Runs a use with one value of an option. Trials must not overlap. */
export async function runTrial(use: Use, option: Option, value: unknown, idleTurns: number): Promise<Outcome> {
  const trial = (current = new Trial(option, idleTurns));
  async function run(): Promise<void> {
    try {
      await use(value === omitted ? {} : { [option.name]: value }, trial);
    } catch (error) {
      trial.hasFailed = true;
      trial.log(error);
    }
  }
  const isStuck = !(await trial.clock.runUntil(run())) || trial.clock.hasTimerOfNaN;
  const { observations, warnings, errors, hasFailed } = trial;
  const beforeClose = structuredClone({ observations, warnings, errors, hasFailed });
  await trial.close();
  return { ...beforeClose, isStuck, crash: trial.crash, blocked: trial.blocked };
}
