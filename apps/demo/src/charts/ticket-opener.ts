import type { Client } from "pipit";
import type { Alarm, NonConformance } from "../contracts/index.ts";
import type { ChangeSignal } from "@pipit/nodes/change-signal";
import type { ChartStore } from "./chart-store.ts";

/** How often the store is read for alarms of other instances, in milliseconds. */
const sweepMs = 1000;
/** An alarm of another owner without a ticket for this long has lost its owner, in milliseconds. */
const orphanedMs = 3000;

/** Options of {@link openTickets}. */
export interface TicketOpenerOptions {
  readonly owner: string;
  readonly store: ChartStore;
  readonly tickets: Client<typeof NonConformance>;
  /** Signals that there may be a new alarm. */
  readonly changes: ChangeSignal;
  readonly signal: AbortSignal;
}

/**
 * Opens a ticket for each alarm, until `signal` fires. An alarm is committed together with its point, and deleted when its ticket is open.
 * If the process dies between the two, another one opens the ticket again with the same idempotency key, and gets the existing one.
 */
export async function openTickets({ owner, store, tickets, changes, signal }: TicketOpenerOptions): Promise<void> {
  while (!signal.aborted) {
    for (const alarm of waiting()) {
      if (signal.aborted) return;
      try {
        // #region once
        await tickets.open({ alarm }, { idempotencyKey: keyOf(alarm), signal });
        store.removeWaitingAlarm(alarm);
        // #endregion
      } catch {
        // The alarm stays in the store, and the next round tries again. The client's interceptor counts the failure.
        break;
      }
    }
    await changes.wait(sweepMs, signal);
  }

  function waiting(): Alarm[] {
    try {
      return store.waitingAlarms(owner, Date.now() - orphanedMs);
    } catch {
      return [];
    }
  }
}

/** Every instance uses the same key for an alarm. */
function keyOf(alarm: Alarm): string {
  return `ticket for ${alarm.id}`;
}
