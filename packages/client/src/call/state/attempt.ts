import type { ClientConnection, OutgoingStream } from "@pipit/core";
import type { RoutePick } from "../../endpoints/route.ts";
import type { Turn } from "../../time/turn-clock.ts";

/**
 * One attempt of a call: the endpoint that was picked for it, and, once it has been sent, how. There is a new one for each pick, so that nothing of an
 * earlier attempt is left in it.
 */
export class Attempt {
  readonly pick: RoutePick;
  /** The turn in which it was sent, or in which it turned out that it cannot be; before that, the one in which the call began. */
  sent: Turn;
  connection: ClientConnection | undefined = undefined;
  stream: OutgoingStream | undefined = undefined;
  /**
   * What the balancer must still be told: the outcome, and also the time if this is a number. That is the stall meter's total when the attempt was sent.
   */
  owes: "outcome" | "nothing" | number = "outcome";

  constructor(pick: RoutePick, turn: Turn) {
    this.pick = pick;
    this.sent = turn;
  }
}
