import { type Context, type Implementation, RpcError } from "pipit";
import type { NonConformance, Ticket } from "../contracts/index.ts";
import type { TicketStore } from "./ticket-store.ts";
import { UnitOfWork } from "./unit-of-work.ts";

const defaultListed = 50;
const maxListed = 500;

type AssignErrors = typeof NonConformance.methods.assign.errors;

/** Handlers for tickets in a store. Several processes may have a store on the same database. */
export function handleNonConformance(store: TicketStore, now: () => Date): Implementation<typeof NonConformance> {
  /** Reads a ticket that is open, or assigned to `assignee`. Throws the declared error for any other. */
  function ticketFor(number: number, assignee: string, context: Context<AssignErrors>): Ticket {
    const ticket = store.get(number);
    if (ticket === undefined) throw context.error("notFound", { number });
    if (ticket.state === "closed") throw context.error("alreadyClosed", { number });
    if (ticket.assignee !== undefined && ticket.assignee !== assignee) {
      throw context.error("assignedToOther", { number, assignee: ticket.assignee });
    }
    return ticket;
  }

  return {
    open({ alarm }, { transaction }) {
      // Stored replies expire after an hour, alarms do not. So this also checks whether the alarm has a ticket.
      const existing = store.ofAlarm(alarm.id);
      if (existing !== undefined) return existing;
      const { id: alarmId, characteristic, station, rule, description } = alarm;
      const ticket: Ticket = {
        number: store.takeNumber(),
        state: "open",
        alarmId,
        characteristic,
        station,
        rule,
        description,
        openedAt: now(),
      };
      unitOfWorkOf(transaction).add(() => assertUnchanged(store.insert(ticket)));
      return ticket;
    },

    assign({ number, assignee }, context) {
      const ticket = ticketFor(number, assignee, context);
      const assigned: Ticket = { ...ticket, state: "assigned", assignee };
      unitOfWorkOf(context.transaction).add(() => assertUnchanged(store.replace(ticket, assigned)));
      return assigned;
    },

    release({ number, assignee }, context) {
      const ticket = ticketFor(number, assignee, context);
      const { assignee: _, ...unassigned } = ticket;
      const released: Ticket = { ...unassigned, state: "open" };
      unitOfWorkOf(context.transaction).add(() => {
        assertUnchanged(store.replace(ticket, released));
        store.markReleased(number);
      });
      return released;
    },

    close({ number, resolution }, context) {
      const ticket = store.get(number);
      if (ticket === undefined) throw context.error("notFound", { number });
      if (ticket.state === "closed") throw context.error("alreadyClosed", { number });
      const closed: Ticket = { ...ticket, state: "closed", resolution, closedAt: now() };
      unitOfWorkOf(context.transaction).add(() => assertUnchanged(store.replace(ticket, closed)));
      return closed;
    },

    get({ number }, context) {
      const ticket = store.get(number);
      if (ticket === undefined) throw context.error("notFound", { number });
      return ticket;
    },

    list: ({ state, limit = defaultListed, excludeReleased = false }) => ({
      tickets: store.list(state, Math.min(limit, maxListed), { excludeReleased }),
      counts: store.counts(),
    }),
  };
}

function unitOfWorkOf(transaction: unknown): UnitOfWork {
  if (transaction instanceof UnitOfWork) return transaction;
  throw new TypeError("The server needs a SharedReplyStore as its replyStore");
}

/** Fails the call if the ticket has changed since it was read. Nothing is committed then, and the retry reads the new state. */
function assertUnchanged(done: boolean): void {
  if (!done) throw new RpcError("unavailable", "The ticket changed meanwhile");
}
