import { isDeepStrictEqual } from "node:util";
import type { Code } from "pipit";
import type { Receipt } from "./contract.ts";
import type { Call, History, Run } from "./history.ts";
import type { Scenario } from "./scenario.ts";

/** A broken guarantee. */
export interface Violation {
  readonly text: string;
  /** The two runs, oldest first, if an order has run again. The manual admits no other kind of violation. */
  readonly repetition?: readonly [Run, Run];
}

/** The codes that faults explain. Any other means that a retry could not get its stored reply. */
const outageCodes: readonly Code[] = ["unavailable", "deadline_exceeded", "cancelled", "resource_exhausted"];

/** Checks a history against the guarantees of `once`, without regard to their exceptions. */
export function violationsOf({ system }: Scenario, history: History): Violation[] {
  return [
    ...history.runs.flatMap((run) => [...checkRun(run, history)]),
    ...(system.store === "database" ? history.runs.flatMap((run) => [...checkRollback(run)]) : []),
    ...history.calls.flatMap((call) => [...checkEnd(call, history), ...checkReceipt(call, history)]),
  ];
}

/** An order takes effect at most once, all its replies are equal, and a shutdown lets it finish. */
function* checkRun(run: Run, history: History): Iterable<Violation> {
  const isAnswer = ({ receipt }: Run): boolean => history.calls.some((call) => receiptOf(call)?.run === receipt.run);
  const counts = (each: Run): boolean => each.isCharged || isAnswer(each);
  const runs = history.runsOf(run.call.order);
  for (const earlier of runs.slice(0, runs.indexOf(run))) {
    if (!counts(earlier) || !counts(run)) continue;
    const fault = earlier.isCharged && run.isCharged ? "both take effect" : "give different results";
    yield {
      text: `runs ${earlier.receipt.run} and ${run.receipt.run} of one order ${fault}`,
      repetition: [earlier, run],
    };
  }
  if (run.isCutShort) yield { text: `a shutdown ends run ${run.receipt.run} within its grace period` };
}

/** A database has all writes of a run, or none. So a rejected order costs nothing. */
function* checkRollback({ isCharged, isSaved, receipt }: Run): Iterable<Violation> {
  if (isCharged !== isSaved) yield { text: `run ${receipt.run} is half committed` };
}

/** Every call settles, and its error is true. */
function* checkEnd(call: Call, { runs }: History): Iterable<Violation> {
  const { id, error, hangs, sends } = call;
  if (hangs === true) yield { text: `call ${id} never settles` };
  if (error?.handled === "no" && runs.some((run) => run.call === call))
    yield { text: `call ${id} has run, but reports handled: "no"` };
  const keepsKey = call.order.hasOwnKey || call.order.caller === "mutation";
  const reusesKey =
    keepsKey && runs.some((run) => run.call.order === call.order && run.call.quantity !== call.quantity);
  for (const { code, error: declared, handled, message } of sends.flatMap((send) => send.error ?? [])) {
    const isMismatch = reusesKey && code === "invalid_argument" && handled !== "no";
    if (declared === undefined && !isMismatch && !outageCodes.includes(code))
      yield { text: `call ${id} fails with ${code}: ${message}` };
  }
}

/** A reply or declared error arrives as a handler made it, for this user's order. An acknowledged order is committed. */
function* checkReceipt(call: Call, { runs }: History): Iterable<Violation> {
  const receipt = receiptOf(call);
  if (receipt === undefined) return;
  const run = runs.find((each) => isDeepStrictEqual(each.receipt, receipt));
  if (run === undefined) yield { text: `call ${call.id} gets a receipt that no handler has made` };
  else if (run.call.order !== call.order)
    yield { text: `call ${call.id} gets the receipt of another user, cart or method` };
  else if (run.call.quantity !== call.quantity) yield { text: `call ${call.id} gets the receipt of another request` };
  else if (call.reply !== undefined && !run.isSaved)
    yield { text: `call ${call.id} is acknowledged, but not committed` };
}

function receiptOf({ reply, error }: Call): Receipt | undefined {
  return reply ?? (error?.data as Receipt | undefined);
}
