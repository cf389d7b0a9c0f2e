import { array, bool, date, enumeration, type Infer, optional, service, string, struct, u8, uint, unary } from "pipit";
import { Alarm } from "./charts.ts";

export const TicketState = enumeration(["open", "assigned", "closed"]);
export type TicketState = Infer<typeof TicketState>;

/** A non-conformance report, for a person who looks at the process. */
export const Ticket = struct({
  /** Number of the ticket, from 1. */
  number: uint,
  state: TicketState,
  alarmId: string,
  characteristic: string,
  station: string,
  rule: u8,
  description: string,
  openedAt: date,
  assignee: optional(string),
  closedAt: optional(date),
  resolution: optional(string),
});
export type Ticket = Infer<typeof Ticket>;

const notFound = struct({ number: uint });
const alreadyClosed = struct({ number: uint });
const assignedToOther = struct({ number: uint, assignee: string });

/**
 * Tickets, one per alarm. All changes are `once` calls. Their replies are stored in the transaction of the change, in a database that all
 * instances share. So a call may be sent again to any instance, and still takes effect once.
 */
export const NonConformance = service("demo.NonConformance", {
  /** Opens the ticket of an alarm, or returns the one that exists. */
  open: unary(struct({ alarm: Alarm }), Ticket, { idempotency: "once" }),
  /** Assigns an open ticket. A ticket stays with its assignee until it is released or closed. */
  assign: unary(struct({ number: uint, assignee: string }), Ticket, {
    idempotency: "once",
    errors: { notFound, alreadyClosed, assignedToOther },
  }),
  /** Makes a ticket of `assignee` open again. */
  release: unary(struct({ number: uint, assignee: string }), Ticket, {
    idempotency: "once",
    errors: { notFound, alreadyClosed, assignedToOther },
  }),
  close: unary(struct({ number: uint, resolution: string }), Ticket, {
    idempotency: "once",
    errors: { notFound, alreadyClosed },
  }),
  get: unary(struct({ number: uint }), Ticket, { idempotency: "safe", errors: { notFound } }),
  /** The latest tickets first; `limit` defaults to 50, at most 500. `excludeReleased` leaves out those that were ever given back. */
  list: unary(
    struct({ state: optional(TicketState), limit: optional(uint), excludeReleased: optional(bool) }),
    struct({ tickets: array(Ticket), counts: struct({ open: uint, assigned: uint, closed: uint }) }),
    { idempotency: "safe" },
  ),
});
