import type { Result } from "@pipit/balancer";
import {
  type AttemptRecord,
  type CallFailure,
  type ClientConnection,
  type Metadata,
  type OutgoingStream,
  RpcError,
} from "@pipit/core";
import { untraced } from "@pipit/core/internal";
import type { EndpointChannel } from "../endpoints/endpoint-channel.ts";
import type { Route, RoutePick } from "../endpoints/route.ts";
import type { ErrorKind } from "../policies/retry-policy.ts";
import type { CallInfo } from "./call-info.ts";

/**
 * One attempt of a call, from the pick of its endpoint to its outcome. It keeps the books: the balancer gets exactly
 * one outcome for the pick, even if nothing was sent, and the call's record gets an entry.
 *
 * A report passes the attempt's stream to a waiting call, whose callbacks may end this call. So an attempt that may
 * have run is logged first.
 */
export class Attempt {
  readonly route: Route;
  readonly pick: RoutePick;
  connection: ClientConnection | undefined = undefined;
  stream: OutgoingStream | undefined = undefined;
  sentAtMs = 0;
  replyMetadata: Metadata | undefined = undefined;

  readonly #call: CallInfo;
  readonly #reason: string | undefined;
  /** The event loop's total stall time at sending. Undefined if the attempt's duration is no meaningful latency. */
  #stalledMs: number | undefined = undefined;
  #isReported = false;

  /** @param reason why the attempt goes to its endpoint, for the call's record. Undefined for a normal pick */
  constructor(call: CallInfo, route: Route, pick: RoutePick, reason: string | undefined) {
    this.#call = call;
    this.route = route;
    this.pick = pick;
    this.#reason = reason;
  }

  get channel(): EndpointChannel {
    return this.pick.endpoint.channel;
  }

  /** Whether the balancer has got the attempt's outcome. */
  get hasEnded(): boolean {
    return this.#isReported;
  }

  /** Notes that the request is sent now. */
  begin(connection: ClientConnection): void {
    const { streams, time } = this.#call.plan;
    this.connection = connection;
    this.sentAtMs = time.turn.now();
    // Latency is reported to the balancer, unless it would include connection setup or the lifetime of a stream.
    if (connection.state !== "connecting" && !streams) this.#stalledMs = time.stalls.begin(this.sentAtMs);
  }

  /** Ends an attempt whose endpoint could not be reached. */
  failUnsent(number: number, failure: CallFailure): void {
    this.sentAtMs = this.#call.plan.time.turn.now();
    this.report("failed");
    this.logFailure(number, failure);
  }

  /** Gives up an attempt that is not on a connection. Does nothing if it has ended. */
  abandon(): void {
    if (this.#isReported) return;
    this.channel.holdWaiters();
    this.report("refused");
  }

  /** Gives up an attempt that is on a connection. `result` is `failed` for a timeout. */
  cancel(number: number, result: "cancelled" | "failed", text: string): void {
    const isTimeout = result === "failed";
    this.channel.holdWaiters();
    const error = untraced(() => new RpcError(isTimeout ? "deadline_exceeded" : "cancelled", text));
    // A transport, too, may end other calls when it cancels this one.
    this.logFailure(number, { error, handled: "maybe" });
    this.stream?.cancel();
    this.channel.onGivenUp(this.connection as ClientConnection, isTimeout);
    this.report(result);
  }

  /** Reports the result and the latency to the balancer and the circuit breaker. Only the first report counts. */
  report(result: Result, error?: ErrorKind): void {
    if (this.#isReported) return;
    this.#isReported = true;
    const { pick, sentAtMs } = this;
    const call = this.#call;
    const { stalls, turn } = call.plan.time;
    const { address, channel, id } = pick.endpoint;
    const nowMs = turn.now();
    const stalledMs = this.#stalledMs;
    // Event loop stalls of this process do not count as endpoint latency.
    const elapsedMs = stalledMs === undefined ? 0 : nowMs - sentAtMs - (stalls.end(nowMs) - stalledMs);
    if (result === "ok") channel.answerCount++;
    const outcome = { result, nowMs, elapsedMs, untimed: stalledMs === undefined, load: channel.takeLoad(), error };
    pick.done(call.plan.streams ? { isStream: true, ...outcome } : outcome);
    // An error may concern only the data of one key, which is no reason to move a whole shard.
    const isSticky = call.options?.hashKey !== undefined || call.plan.endpointId !== undefined;
    const isFault = result === "failed" || (error === "fault" && !isSticky);
    const deadlineMs = stalledMs === undefined ? Infinity : call.deadlineMs;
    if (this.route.record({ id, result, isFault, sentAtMs, nowMs, deadlineMs }))
      call.log.decided({ type: "breaker opened", atMs: call.elapsedMs, endpoint: address });
    channel.released();
  }

  logSuccess(number: number): void {
    this.#call.log.attempt(this.#record(number));
  }

  logFailure(number: number, { error, handled }: Pick<CallFailure, "error" | "handled">): void {
    this.#call.log.attempt(Object.assign(this.#record(number), { code: error.code, message: error.message, handled }));
  }

  #record(number: number): AttemptRecord {
    const { plan, startedMs } = this.#call;
    const { endpoint, tier } = this.pick;
    const reason = this.#reason ?? plan.route.policy;
    const record = {
      attempt: number,
      endpoint: endpoint.address,
      reason: tier === "up" ? reason : `${reason}, ${tier}`,
      startedAtMs: this.sentAtMs - startedMs,
      elapsedMs: plan.time.turn.now() - this.sentAtMs,
    };
    return endpoint.tag === undefined ? record : Object.assign(record, { tag: endpoint.tag });
  }
}
