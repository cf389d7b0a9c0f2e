/* The contract between the page and the gateway. The page imports this file too. */

import { actionOptions, Done } from "@pipit/nodes/contract";
import { type Client, int, optional, serverStream, service, string, struct, uint, unary } from "pipit";
import type { LiveEvent } from "./events.ts";

const fault = unary(struct({ instance: string }), Done, actionOptions);

/** What a user can do to an instance. `recover` ends `freeze`, `slow` and `fail`; `restart` follows `kill` or `drain`. */
const faults = {
  kill: fault,
  freeze: fault,
  slow: fault,
  fail: fault,
  recover: fault,
  drain: fault,
  restart: fault,
  offline: fault,
  online: fault,
};
export type Fault = keyof typeof faults;

/** The service that the page calls. */
export const Gateway = service("demo.Gateway", {
  /** A snapshot of the page's state, then its changes. */
  watch: serverStream<Record<string, never>, readonly LiveEvent[]>({
    subscription: true,
    timeoutMs: Number.POSITIVE_INFINITY,
  }),
  ...faults,
  /** Starts one more instance of a service. */
  add: unary(struct({ service: string }), Done, actionOptions),
  /** Starts an instance of the inspection with the tag `canary`, or restarts the one that has ended. */
  startCanary: unary(struct({}), Done, actionOptions),
  /** Sets the percentage of operators whose calls go to the canary. */
  setCanaryShare: unary(struct({ percent: uint }), Done, actionOptions),
  assignTicket: unary(struct({ ticket: int, assignee: string }), Done, actionOptions),
  releaseTicket: unary(struct({ ticket: int, assignee: string }), Done, actionOptions),
  /** Closes a ticket in the name of `assignee`. It must be open, or assigned to that person. */
  closeTicket: unary(struct({ ticket: int, assignee: string, resolution: string }), Done, actionOptions),
  /** `instance` is the one that is killed. Default: the tour chooses one. */
  playTour: unary(struct({ instance: optional(string) }), Done, actionOptions),
});

type ActionType = Exclude<keyof typeof Gateway.methods, "watch">;

/** The request of a button, with the name of its method. */
export type Action = {
  [Type in ActionType]: { readonly type: Type } & Parameters<Client<typeof Gateway>[Type]>[0];
}[ActionType];
