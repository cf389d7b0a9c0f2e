import type { History, Run, Send } from "./history.ts";
import { type Scenario, ttlMs } from "./scenario.ts";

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
    name: "the store has forgotten an expired key",
    page: "exactly-once.md",
    admits: ({ first, second }) => first.key === second.key && second.startMs >= first.send.startMs + ttlMs,
  },
  {
    name: "with replies in memory, the application's own retry reaches another process",
    page: "exactly-once.md",
    admits: ({ first, second, scenario }) =>
      scenario.system.store === "memory" &&
      first.key === second.key &&
      first.process !== second.process &&
      first.send !== second.send,
  },
  {
    name: "without an own key, an interceptor's hedge takes a new key",
    page: "middleware.md",
    admits: (repetition) =>
      hasNewAutomaticKey(repetition) && (isHedge(repetition.first.send) || isHedge(repetition.second.send)),
  },
  {
    name: "without an own key, an interceptor's retry after a server's error takes a new key",
    page: "middleware.md",
    admits: (repetition) => hasNewAutomaticKey(repetition) && retriedByInterceptor(repetition).some(isAnswered),
  },
];

/** The client's own retries must keep their key, so two runs of one send do not count. */
function hasNewAutomaticKey({ first, second }: Repetition): boolean {
  return !first.call.order.hasOwnKey && first.key !== second.key && first.send !== second.send;
}

function isHedge(send: Send): boolean {
  return send.call.order.interceptor === "hedging" && send !== send.call.sends[0];
}

/** The order's sends from that of one run up to, but not including, that of the other. A queue can swap the runs. */
function sendsBetween({ first, second, history }: Repetition): Send[] {
  const ids = [first.send.id, second.send.id];
  return history.sends.slice(Math.min(...ids), Math.max(...ids)).filter(({ call }) => call.order === first.call.order);
}

/** The sends after which an interceptor may have chosen the key of one run, and not that of the other. */
function retriedByInterceptor(repetition: Repetition): Send[] {
  const { first, second } = repetition;
  if (first.call.order.interceptor !== "retrying") return [];
  if (first.call === second.call) return sendsBetween(repetition);
  return [first, second].flatMap(({ call, send }) => call.sends.filter(({ id }) => id < send.id));
}

/** Whether a send has ended with a server's error. A refusal does not count if it follows a lost connection. */
function isAnswered({ error }: Send): boolean {
  if (error?.serverMessage === undefined || error.handled === "no") return false;
  const attempts = error.record?.attempts ?? [];
  if (attempts.at(-1)?.handled !== "no") return true;
  const beforeRefusal = attempts.findLast(({ handled }) => handled !== "no");
  return beforeRefusal?.handled === "yes" || beforeRefusal?.code !== "unavailable";
}
