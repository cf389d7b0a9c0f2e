// Runs each use of an option with its documented default and without the option, and prints one line of JSON for each.
import { isDeepStrictEqual } from "node:util";
import { listDefaults } from "./documented-defaults.ts";
import { type Outcome, prepareProcess, runTrial } from "./run-trial.ts";
import { isSetByUse, usesOf } from "./sites.ts";
import { omitted } from "./values.ts";

/** A line of the output. */
export interface Comparison {
  /** Such as `ConnectionLimits.maxStreams = 4096 grpc`. */
  readonly name: string;
  readonly set: Outcome;
  readonly unset: Outcome;
}

/** Removes ephemeral ports, and the echo of the value by a use that only creates something. */
function comparable(outcome: Outcome): Outcome {
  return {
    ...outcome,
    observations: outcome.observations.filter((line) => !line.startsWith("accepted: ")),
    errors: outcome.errors.map((text) => text.replaceAll(/127\.0\.0\.1:\d+/g, "127.0.0.1")),
  };
}

prepareProcess();
for (const { option, value } of listDefaults()) {
  for (const [site, use] of Object.entries(usesOf(option))) {
    const compare = async (idleTurns: number): Promise<Comparison> => ({
      name: `${option.owner}.${option.name} = ${JSON.stringify(value)} ${site}`,
      set: comparable(await runTrial(use, option, value, idleTurns)),
      unset: comparable(await runTrial(use, option, isSetByUse(option) ? undefined : omitted, idleTurns)),
    });
    let comparison = await compare(3);
    // A busy kernel may deliver a packet after virtual time has passed, so a slower run must confirm a difference.
    if (!isDeepStrictEqual(comparison.set, comparison.unset)) comparison = await compare(50);
    await new Promise((resolve) => process.stdout.write(`${JSON.stringify(comparison)}\n`, resolve));
  }
}
process.exit();
