import type { History, Run } from "./history.ts";
import type { Scenario } from "./scenario.ts";

/** Two runs of one order. */
interface Repetition {
  readonly first: Run;
  readonly second: Run;
  readonly history: History;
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
    name: "with replies in memory, the application's own retry reaches another process",
    page: "exactly-once.md",
    admits: ({ first, second, history, scenario }) =>
      scenario.system.store === "memory" &&
      first.key === second.key &&
      first.process !== second.process &&
      history.runs.filter(({ call }) => call === second.call).length <= second.call.sendCount,
  },
  {
    name: "without an own key, a retry after a server's error takes a new key",
    page: "react-query.md, middleware.md",
    admits: (repetition) => hasNewAutomaticKey(repetition) && hasServerErrorBetween(repetition),
  },
  {
    name: "without an own key, an interceptor's hedge takes a new key",
    page: "middleware.md",
    admits: (repetition) => hasNewAutomaticKey(repetition) && repetition.first.call.order.interceptor === "hedging",
  },
];

function hasNewAutomaticKey({ first, second }: Repetition): boolean {
  return !first.call.order.hasOwnKey && first.key !== second.key;
}

/** An error has `handled: "yes"` if a handler has failed in any attempt. A refusal says nothing about earlier ones. */
function hasServerErrorBetween({ first, second, history }: Repetition): boolean {
  const ids = [first.call.id, second.call.id];
  return history.calls
    .slice(Math.min(...ids), Math.max(...ids) + 1)
    .flatMap(({ order, sendErrors }) => (order === first.call.order ? sendErrors : []))
    .some(({ serverMessage, handled }) => handled === "yes" || (handled === "maybe" && serverMessage !== undefined));
}
