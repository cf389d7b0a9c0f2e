import type { Clock, RpcError } from "pipit";
import type { Receipt } from "./contract.ts";
import type { Order } from "./scenario.ts";

/** A call, as its user sees it. */
export interface Call {
  readonly id: number;
  readonly order: Order;
  readonly quantity: number;
  readonly sends: Send[];
  reply?: Receipt;
  error?: RpcError;
  hangs?: boolean;
}

/** A call without an interceptor, or one `next` of its interceptor. It includes the client's own retries. */
export interface Send {
  /** The index in {@link History.sends}. It reaches the handler in the metadata. */
  readonly id: number;
  readonly call: Call;
  readonly startMs: number;
  error?: RpcError;
}

/** A run of the handler. */
export interface Run {
  readonly call: Call;
  readonly send: Send;
  readonly startMs: number;
  readonly process: string;
  /** The releases of the caller, the gateways and the server, such as `earlier > today`. */
  readonly route: string;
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
  readonly sends: Send[] = [];
  readonly runs: Run[] = [];
  /** The events in words, for the report of a failure. */
  readonly lines: string[] = [];
  /** How often a database store has found its key in a row of another release. */
  replaysAcrossReleases = 0;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  log(event: string): void {
    this.lines.push(`${this.#clock.now().toFixed(0).padStart(6)} ms  ${event}`);
  }

  addCall(order: Order, quantity: number): Call {
    const { user, method, cart, client, caller, hasOwnKey, interceptor } = order;
    const call: Call = { id: this.calls.length, order, quantity, sends: [] };
    this.calls.push(call);
    const how = `${client}, ${caller}, ${hasOwnKey ? "own" : "automatic"} key, interceptor: ${interceptor}`;
    this.log(`call ${call.id}: ${user} ${method}s ${quantity} of ${cart} (${how})`);
    return call;
  }

  addSend(call: Call): Send {
    const send: Send = { id: this.sends.length, call, startMs: this.#clock.now() };
    this.sends.push(send);
    call.sends.push(send);
    return send;
  }

  addRun(send: Send, process: string, route: string, key: string | undefined): Run {
    const { call } = send;
    const id = this.runs.length;
    const receipt = { run: id, cents: 1000 + id, user: call.order.user, cart: call.order.cart };
    const run: Run = {
      call,
      send,
      startMs: this.#clock.now(),
      process,
      route,
      key,
      receipt,
      isCharged: false,
      isSaved: false,
      isCutShort: false,
    };
    this.runs.push(run);
    // Keys are numbered, because those of mutations do not follow the seed.
    const keyNumber = this.runs.findIndex((each) => each.key === key);
    this.log(`run ${id}: ${process} handles call ${call.id}, send ${send.id}, with key ${keyNumber}`);
    return run;
  }

  runsOf(order: Order): Run[] {
    return this.runs.filter(({ call }) => call.order === order);
  }
}
