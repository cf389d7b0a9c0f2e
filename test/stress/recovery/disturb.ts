import { RandomChoices } from "../fuzz/support/random-choices.ts";
import { actions } from "./events.ts";
import type { Event } from "./scenario.ts";
import type { Environment } from "./system/environment.ts";
import type { Machine } from "./system/machine.ts";
import type { System } from "./system/system.ts";

const trickleCount = 20;
/** An event strikes after this time, even if its moment has not come. */
const maxMomentWaitMs = 6500;

/** Plays a scenario's events and calls. Resolves when every fault has ended. */
export async function disturb(system: System): Promise<void> {
  const { environment, machines } = system;
  const { clock, faults, history, options } = environment;
  const choose = new RandomChoices(environment.newRandom());
  const { trickleMs = Number.POSITIVE_INFINITY } = options;
  const trickle = Array.from({ length: trickleCount }, (_, index) =>
    clock.after((index + 1) * trickleMs, () => startCalls(system, choose, 1)),
  );
  for (const event of environment.events) {
    await environment.sleep(event.gapMs);
    startCalls(system, choose, event.callsBefore);
    await awaitMoment(environment, choose, event);
    const machine = machines[event.server % machines.length] as Machine;
    history.log(`EVENT ${event.kind} at ${machine.name}, variant ${event.variant}, for ${event.forMs} ms`);
    actions[event.kind]({ event, machine, system, faults });
    startCalls(system, choose, event.callsAfter);
  }
  // A process that thaws may only then begin a fault.
  do await environment.sleep(Math.max(0, faults.endMs - clock.now()) + 1000);
  while (faults.endMs >= clock.now());
  for (const cancel of trickle) cancel();
}

function startCalls(system: System, choose: RandomChoices, count: number): void {
  const { options, methods } = system.environment;
  const batch = options.batches ? [] : undefined;
  const start = (isOversized: boolean): void => {
    const method = methods.find((name) => name === options.method) ?? choose.of(methods);
    const handlerMs = options.handlerMs ?? choose.of([0, 0, 30, 700, 7000]);
    const isLayered = method !== "follow" && (options.layers !== undefined || options.fallback === true);
    void system.entry.call(method, handlerMs, options.timeoutMs, { batch, isOversized, isLayered });
  };
  const { clock } = system.entry.resources.host;
  for (let index = 0; index < count; index++) clock.after(0, () => start(false));
  if (batch !== undefined && count > 1) clock.after(0, () => start(true));
}

async function awaitMoment(environment: Environment, choose: RandomChoices, { on, offsetMs }: Event): Promise<void> {
  const { clock, timers } = environment;
  let waitMs = offsetMs;
  if (on === "timer") {
    const timeouts = [...timers].filter(({ delayMs }) => delayMs > 100 && delayMs <= 30_000);
    if (timeouts.length > 0) waitMs += choose.of(timeouts).atMs - clock.now();
  } else if (on !== "nothing") {
    await new Promise<void>((resolve) => {
      clock.after(maxMomentWaitMs, resolve);
      environment.onMoment = (moment) => {
        if (moment === on) resolve();
      };
    });
  }
  await environment.sleep(Math.max(0, waitMs));
}
