import type { ClientConnection, OutgoingStream } from "@pipit/core";
import type { RoutePick } from "../../endpoints/route.ts";
import type { Turn } from "../../time/turn-clock.ts";

/** One attempt of a call: its endpoint and, once sent, its connection and stream. Each pick creates a new object. */
export class Attempt {
  readonly pick: RoutePick;
  /** The event loop iteration, with its timestamp, in which sending was tried. Before that, the call's start. */
  sent: Turn;
  connection: ClientConnection | undefined = undefined;
  stream: OutgoingStream | undefined = undefined;
  /**
   * What must still be reported to the balancer about this attempt: `nothing`, its `outcome`, or (if a number) outcome
   * and latency. The number is the event loop's total blocked time at sending, used to correct that latency.
   */
  pendingReport: "outcome" | "nothing" | number = "outcome";

  constructor(pick: RoutePick, turn: Turn) {
    this.pick = pick;
    this.sent = turn;
  }
}
