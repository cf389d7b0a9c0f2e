import type { Client } from "pipit";
import type { NonConformance, Ticket } from "../contracts/index.ts";

/** The newest open tickets are left to the users of the page: those of the last few minutes. */
export const keptOpen = 30;
/** Tickets that the operators have in progress. */
const keptAssigned = 3;
/** Number of tickets that are listed, newest first. */
const limit = 500;

const names = ["Grace", "Walter", "Kaoru"].map((name) => `${name} (simulated)`);

/**
 * One round of the simulated operators: they take the oldest open ticket, and close the oldest of their own. They leave a ticket that a
 * person has given back: it is often the oldest, and would be gone before that person sees it open again.
 */
export async function workOnTickets(tickets: Client<typeof NonConformance>, signal: AbortSignal): Promise<void> {
  const [open, assigned] = await Promise.all([
    tickets.list({ state: "open", limit, excludeReleased: true }, { signal }),
    tickets.list({ state: "assigned", limit }, { signal }),
  ]);
  const own = assigned.tickets.filter(({ assignee = "" }) => names.includes(assignee));
  const toAssign = oldestBeyond(keptOpen, open.tickets);
  const toClose = oldestBeyond(keptAssigned, own);
  await Promise.all([
    toAssign && tickets.assign({ number: toAssign, assignee: names[toAssign % names.length] as string }, { signal }),
    toClose && tickets.close({ number: toClose, resolution: "Machine adjusted, parts sorted" }, { signal }),
  ]);
}

/** Number of the oldest ticket; undefined if there are at most `left` tickets. */
function oldestBeyond(left: number, tickets: readonly Ticket[]): number | undefined {
  return tickets.length > left ? tickets.at(-1)?.number : undefined;
}
