import { inspect } from "node:util";
import { sendNatively, sendWithFile } from "./deployment.ts";
import { type Difference, differencesOf } from "./differences.ts";
import { fileOf } from "./files.ts";
import type { Scenario } from "./model.ts";

export interface Result {
  /** How many of the scenario's values reached their receiver. */
  readonly delivered: number;
  readonly differences: readonly Difference[];
  /** The file, and each value with both outcomes. */
  readonly report: () => string;
}

/** Sends a scenario's values with its file, and compares those that arrive with what the native protocol delivers. */
export async function run(scenario: Scenario): Promise<Result> {
  const text = fileOf(scenario);
  const outcomes = text === undefined ? [] : await sendWithFile(scenario, text);
  const delivered = outcomes.filter((outcome) => "got" in outcome).length;
  const natives = delivered === 0 ? [] : await sendNatively(scenario);
  const calls = scenario.values.map((sent, i) => ({ sent, native: natives[i], withFile: outcomes[i] }));
  const differences = calls.flatMap(({ sent, native, withFile }) =>
    native !== undefined && withFile !== undefined && "got" in withFile
      ? differencesOf(scenario, sent, native, withFile.got)
      : [],
  );
  const report = (): string =>
    [JSON.stringify({ ...scenario, values: undefined }), text, ...calls.map(show)].join("\n");
  return { delivered, differences, report };
}

export function describeDifference({ path, sent, expected, got }: Difference): string {
  return `${path} was sent as ${show(sent)}, and arrived as ${show(got)}, but natively as ${show(expected)}`;
}

function show(value: unknown): string {
  return inspect(value, { depth: null, breakLength: Infinity, compact: true });
}
