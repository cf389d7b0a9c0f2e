import type { CallOptions } from "@pipit/core";
import { checkOptions, type OptionNames } from "@pipit/core/internal";

/** Every name of `CallOptions`. */
export const callOptionNames: OptionNames<CallOptions> = {
  timeoutMs: 1,
  signal: 1,
  metadata: 1,
  idempotencyKey: 1,
  hashKey: 1,
  criticality: 1,
  context: 1,
  waitForReady: 1,
  newest: 1,
  onMetadata: 1,
  onEnd: 1,
};

/** Checks the option names of a call. @throws TypeError for an unknown option */
export function checkCallOptions(where: string, options: CallOptions): void {
  checkOptions(where, options, callOptionNames);
}
