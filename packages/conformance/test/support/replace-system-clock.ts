import { type Clock, systemClock } from "@pipit/core";

/** `databaseReplyStore` and the fetch client take no clock, and a row expires by the date. */
export function replaceSystemClock(clock: Clock): Disposable {
  const original = { ...systemClock };
  const virtual: Pick<Clock, "now" | "after"> = { now: () => clock.now(), after: (...timer) => clock.after(...timer) };
  Object.assign(systemClock, virtual);
  const realDateNow = Date.now;
  Date.now = () => Math.floor(clock.now());
  return {
    [Symbol.dispose]() {
      Object.assign(systemClock, original);
      Date.now = realDateNow;
    },
  };
}
