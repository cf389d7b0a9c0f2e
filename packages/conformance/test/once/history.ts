import type { Clock, RpcError } from "pipit";
import type { Receipt } from "./contract.ts";
import type { Order } from "./scenario.ts";

/** A call, as its user sees it. */
export interface Call {
  /** The index in {@link History.calls}. It reaches the handler in the metadata. */
  readonly id: number;
  readonly order: Order;
  /** How often the application has sent the call: once, or with each `next` of its interceptor. */
  sendCount: number;
  /** The errors of those sends. */
  readonly sendErrors: RpcError[];
  reply?: Receipt;
  error?: RpcError;
  hangs?: boolean;
}

/** A run of the handler. */
export interface Run {
  readonly call: Call;
  readonly process: string;
  readonly key: string | undefined;
  readonly receipt: Receipt;
  /** Whether the charge, the handler's first write, is permanent. */
  isCharged: boolean;
  /** Whether the order, its last write, is permanent. */
  isSaved: boolean;
  /** Whether a shutdown has cancelled or abandoned the run before the end of the grace period. */
  isCutShort: boolean;
}

/** What the users and the handlers have observed. It holds nothing of Pipit's internal state. */
export class History {
  readonly calls: Call[] = [];
  readonly runs: Run[] = [];
  /** The events in words, for the report of a failure. */
  readonly lines: string[] = [];
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  log(event: string): void {
    this.lines.push(`${this.#clock.now().toFixed(0).padStart(6)} ms  ${event}`);
  }

  addCall(order: Order): Call {
    const call: Call = { id: this.calls.length, order, sendCount: 0, sendErrors: [] };
    this.calls.push(call);
    const how = `${order.caller}, ${order.hasOwnKey ? "own" : "automatic"} key, interceptor: ${order.interceptor}`;
    this.log(`call ${call.id}: ${order.user} buys ${order.cart} (${how})`);
    return call;
  }

  addRun(call: Call, process: string, key: string | undefined): Run {
    const id = this.runs.length;
    const receipt = { run: id, cents: 1000 + id, user: call.order.user, cart: call.order.cart };
    const run: Run = { call, process, key, receipt, isCharged: false, isSaved: false, isCutShort: false };
    this.runs.push(run);
    // Keys are numbered, because those of mutations do not follow the seed.
    this.log(
      `run ${id}: ${process} handles call ${call.id} with key ${this.runs.findIndex((each) => each.key === key)}`,
    );
    return run;
  }

  runsOf(order: Order): Run[] {
    return this.runs.filter(({ call }) => call.order === order);
  }
}
