import { isDeepStrictEqual } from "node:util";
import { NonConformance, type Ticket } from "../contracts/index.ts";
import type { Follower } from "./follow-charts.ts";
import { repeat } from "./repeat.ts";
import { ticketOf } from "./to-page.ts";

/** How often the tickets are requested, in milliseconds. */
const pollMs = 500;

/** Number of the latest tickets of each state that are checked for changes. */
const limit = 200;

/** Follows the tickets, and emits only what has changed. A pending ticket is followed however many newer ones are closed. */
export async function followTickets({ client, emit, signal }: Follower): Promise<void> {
  const tickets = client.service(NonConformance, { waitForReady: true });
  /** The tickets of the last round's lists, by number. */
  let before = new Map<number, Ticket>();
  await repeat(pollMs, signal, async () => {
    const [open, assigned, closed] = await Promise.all([
      tickets.list({ state: "open", limit }, { signal }),
      tickets.list({ state: "assigned", limit }, { signal }),
      tickets.list({ state: "closed", limit }, { signal }),
    ]);
    const listed = new Map([open, assigned, closed].flatMap((list) => list.tickets).map((one) => [one.number, one]));
    // An old ticket that was just closed is in none of the lists.
    const unlisted = [...before.values()].filter(({ number, state }) => state !== "closed" && !listed.has(number));
    const changed = [
      ...[...listed.values()].filter((ticket) => !isDeepStrictEqual(ticket, before.get(ticket.number))),
      ...(await Promise.all(unlisted.map(({ number }) => tickets.get({ number }, { signal })))),
    ];
    before = listed;
    if (changed.length > 0) emit({ type: "tickets", tickets: changed.map(ticketOf) });
    emit({ type: "ticketCounts", counts: closed.counts });
  });
}
