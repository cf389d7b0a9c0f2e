/* oxlint-disable no-restricted-imports -- no option turns these meters off */
import { StallMeter } from "../../../../packages/client/src/time/stall-meter.ts";
import { LoopDelayMeter } from "../../../../packages/server/src/admission/loop-delay-meter.ts";

const { begin, end } = StallMeter.prototype;
const { meanMs } = LoopDelayMeter.prototype;
const zero = (): number => 0;

/** Turns off the meters of event loop delay, whose timers would be most of a run's events. */
export function disableMeters(): Disposable {
  Object.assign(StallMeter.prototype, { begin: zero, end: zero });
  Object.assign(LoopDelayMeter.prototype, { meanMs: zero });
  return {
    [Symbol.dispose]() {
      Object.assign(StallMeter.prototype, { begin, end });
      Object.assign(LoopDelayMeter.prototype, { meanMs });
    },
  };
}
