import type { ClientConnection, OutgoingStream } from "@pipit/core";
import type { RoutePick } from "../../endpoints/route.ts";
import type { Turn } from "../../time/turn-clock.ts";

/** One attempt of a call: its endpoint and, once sent, its connection and stream. Each pick creates a new object. */
export class Attempt {
  readonly pick: RoutePick;
  /** The event loop turn in which the attempt was sent or failed to be sent. Until then, the call's start. */
  sent: Turn;
  connection: ClientConnection | undefined = undefined;
  stream: OutgoingStream | undefined = undefined;
  /** Pending report to the balancer. A number means outcome and latency: it is the stall meter's total at send time. */
  pendingReport: "outcome" | "nothing" | number = "outcome";

  constructor(pick: RoutePick, turn: Turn) {
    this.pick = pick;
    this.sent = turn;
  }
}
