import type { Run } from "./history.ts";
import { type Scenario, ttlMs } from "./scenario.ts";

/** Two runs of one order. */
interface Repetition {
  readonly first: Run;
  readonly second: Run;
  readonly scenario: Scenario;
}

export interface Exception {
  readonly name: string;
  /** Where the manual warns of it. */
  readonly page: string;
  readonly admits: (repetition: Repetition) => boolean;
}

/** When the manual admits that an order runs again. A new row needs a new warning there. */
export const exceptions: readonly Exception[] = [
  {
    name: "the store has forgotten an expired key",
    page: "guarantees.md",
    admits: ({ first, second }) => first.key === second.key && second.startMs >= first.send.startMs + ttlMs,
  },
  {
    name: "with replies in memory, the application's own retry reaches another process",
    page: "guarantees.md",
    admits: ({ first, second, scenario }) =>
      scenario.system.store === "memory" &&
      first.key === second.key &&
      first.process !== second.process &&
      first.call !== second.call,
  },
];
