import type { Scenario } from "./scenario.ts";

/** Removes events, options and details of events from a scenario, until it no longer fails without any one of them. */
export async function shrink(scenario: Scenario, fails: (candidate: Scenario) => Promise<boolean>): Promise<Scenario> {
  let smallest = scenario;
  let index = 0;
  for (;;) {
    const candidate = simplerThan(smallest)[index];
    if (candidate === undefined) return smallest === scenario ? scenario : shrink(smallest, fails);
    if (await fails(candidate)) smallest = candidate;
    else index++;
  }
}

function simplerThan(scenario: Scenario): Scenario[] {
  const { options, events } = scenario;
  return [
    ...events.map((_, index) => ({ ...scenario, events: events.toSpliced(index, 1) })),
    ...Object.keys(options).map((name) => ({ ...scenario, options: without(options, name) })),
    ...events.flatMap((event, index) =>
      Object.keys(without(event, "kind")).map((name) => ({
        ...scenario,
        events: events.with(index, without(event, name)),
      })),
    ),
  ];
}

function without<T extends object>(object: T, name: string): T {
  return Object.fromEntries(Object.entries(object).filter(([key]) => key !== name)) as T;
}
