import type { TestContext } from "node:test";
import { type Clock, systemClock } from "@pipit/core";
import { type VirtualClock, virtualClock } from "@pipit/simulation";

/** Until the end of a test, makes `systemClock` follow the returned clock. For code that takes no clock. */
export function mockSystemClock(t: TestContext): VirtualClock {
  const clock = virtualClock();
  t.mock.method(systemClock, "now", () => clock.now());
  t.mock.method(systemClock, "after", (...args: Parameters<Clock["after"]>) => clock.after(...args));
  return clock;
}
