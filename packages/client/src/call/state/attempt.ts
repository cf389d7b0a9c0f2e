import type { ClientConnection, OutgoingStream } from "@pipit/core";
import type { RoutePick } from "../../endpoints/route.ts";
import type { Turn } from "../../time/turn-clock.ts";

/** One attempt of a call: its endpoint and, once sent, its connection and stream. Each pick creates a new object. */
export class Attempt {
  readonly pick: RoutePick;
  /** The event loop iteration (a cached timestamp) in which this attempt was sent; until then, the call's start. */
  sent: Turn;
  connection: ClientConnection | undefined = undefined;
  stream: OutgoingStream | undefined = undefined;
  /**
   * What the load balancer has yet to be told about this attempt: `nothing`, its `outcome`, or (if a number) outcome
   * and latency. The number is the event loop's total stall time at sending; later stalls are deducted from latency.
   */
  pendingReport: "outcome" | "nothing" | number = "outcome";

  constructor(pick: RoutePick, turn: Turn) {
    this.pick = pick;
    this.sent = turn;
  }
}
