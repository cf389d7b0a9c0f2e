import type { ClientConnection, OutgoingStream } from "@pipit/core";
import type { RoutePick } from "../../endpoints/route.ts";
import type { Turn } from "../../time/turn-clock.ts";

/** One attempt of a call: its endpoint and, once sent, its connection and stream. Each pick creates a new object. */
export class Attempt {
  readonly pick: RoutePick;
  /** When the attempt was sent or failed to be sent, as an event loop iteration. Until then, the call's start. */
  sent: Turn;
  connection: ClientConnection | undefined = undefined;
  stream: OutgoingStream | undefined = undefined;
  /**
   * The report that the balancer still needs for this attempt: its `outcome`, `nothing`, or (a number) outcome and
   * latency. The number is the total event loop stall time at sending, so that later stalls can be subtracted.
   */
  pendingReport: "outcome" | "nothing" | number = "outcome";

  constructor(pick: RoutePick, turn: Turn) {
    this.pick = pick;
    this.sent = turn;
  }
}
