import type { CallFailure, ClientConnection, NoRetryReason, RpcError, ServerIdentity } from "@pipit/core";
import { sendWithCredentials } from "./waiting/call-credentials.ts";
import { reportOutcome, setPick } from "./waiting/call-pick.ts";
import { noteDecision, sinceStartMs } from "./report/call-report.ts";
import type { Attempt } from "./state/attempt.ts";
import { waitAt, waitsForReady } from "./waiting/call-wait.ts";
import { chooseRoute } from "./state/call-route.ts";
import type { Call } from "./state/call.ts";
import {
  isPinnedToInstance,
  type PinningFacts,
  isReplayable,
  judgeRetry,
  mayLackMethod,
  type RetryVerdict,
} from "../policies/retry-policy.ts";
import { startStreamTimeout } from "./waiting/stream-timeout.ts";

/**
 * How often a retry checks whether its new connection has identified the server process, in milliseconds. A
 * deduplicated (`once`) call may be retried only on the process that first received it.
 */
const identityPollMs = 5;

/** Most transparent retries of one call after refused streams. Further refusals get a backoff and use the budget. */
const maxTransparentRetries = 3;

/** A pushback of 11 days, the most that all protocols carry, means "do not retry", even without a deadline. */
const neverMs = 999_999_999;

/**
 * Handles a call's failed attempts. `retry-policy.ts` decides whether a retry is safe; this class applies the retry
 * budgets, waits for the backoff and picks the endpoint. Created at the first failure.
 */
export class CallRetry {
  readonly #call: Call;
  /** Ids of the endpoints that have had an attempt. */
  readonly #tried = new Set<string>();
  #retryCount = 0;
  #transparentCount = 0;
  /** Whether the connection stalled or lost one of its sockets, although it stays open for other calls. */
  #isLost = false;
  /** Whether the call has used the one retry after a lost connection that is not charged to the retry budgets. */
  #wasFree = false;
  #cancelBackoff: (() => void) | undefined;

  constructor(call: Call) {
    this.#call = call;
  }

  /** Retries or fails the call. The failed attempt is already logged and reported to the balancer. */
  after(failure: CallFailure): void {
    const call = this.#call;
    if (call.core.closed) return call.fail(failure.error);
    const { connection, pick } = call.latest as Attempt;
    const { channel, id } = pick.endpoint;
    this.#isLost ||= failure.isConnectionLost === true;
    if (failure.rebinds === true && this.#isReplayable()) return this.#sendAtOnce(id, failure);
    this.#tried.add(id);
    if (mayLackMethod(failure)) channel.learnLack(call.method);
    // A tagged call also leaves its group if every server there has rejected it as unavailable, as when they drain.
    const isRejected = failure.handled === "no" && failure.error.code === "unavailable";
    if (!isPinnedToInstance(this.#pinningFacts())) chooseRoute(call, isRejected ? this.#tried : undefined);
    const instance = connection?.server;
    const verdict = this.#judge(failure, instance);
    if (verdict === "no") return this.#endOrWait(failure);
    this.#keep();
    if (verdict === "elsewhere") this.#sendElsewhere(failure);
    else if (verdict === "again" && this.#isTransparent(failure)) this.#sendTransparently(id, failure);
    else if (this.#waitsForReady(failure)) this.#endOrWait(failure);
    else this.#sendLater(failure, verdict, id, instance);
  }

  /** Retries a call whose connection has stalled, as if the connection had been lost. */
  afterStall(failure: CallFailure): void {
    this.#isLost = true;
    this.after(failure);
  }

  /** Resends a deduplicated call to the same server process on another connection, or else fails it with `error`. */
  sendToSame(id: string, instance: ServerIdentity, error: RpcError): void {
    this.#sendToSame(id, instance, { error, handled: "maybe", refused: false, retriesReturned: 0 });
  }

  /** Cancels the call's pending retry backoff timer, if there is one. */
  stop(): void {
    if (this.#cancelBackoff === undefined) return;
    this.#cancelBackoff();
    this.#cancelBackoff = undefined;
    this.#call.core.pausedCalls.delete(this.#call);
  }

  #judge(failure: CallFailure, instance: ServerIdentity | undefined): RetryVerdict {
    const { latest, method, rare, route } = this.#call;
    return judgeRetry({
      failure,
      ...this.#pinningFacts(),
      replayable: this.#isReplayable(),
      untried: rare?.routing?.only === undefined && route.hasUntried(this.#tried, method),
      unreachable: !wasReached(latest?.connection),
      instance,
    });
  }

  #isReplayable(): boolean {
    return isReplayable(this.#call.rare?.stream);
  }

  #pinningFacts(): PinningFacts {
    const { method, plan, rare } = this.#call;
    const mayHaveRun = rare?.log !== undefined && rare.log.handled !== "no";
    return { idempotency: method.idempotency, mayHaveRun, sharedStore: plan.sharedReplyStore };
  }

  /** After all endpoints were tried, queues the call if it waits for a ready server, and fails it otherwise. */
  #endOrWait(failure: CallFailure): void {
    const call = this.#call;
    if (!this.#waitsForReady(failure)) return call.fail(failure.error);
    this.#keep();
    waitAt(call, call.route, failure.error);
  }

  /** Saves the encoded request for a retry. For a stream, restarts the timeout for a server to accept it. */
  #keep(): void {
    const call = this.#call;
    const rare = call.useRare();
    rare.requestBytes ??= call.latest?.stream?.takeRequestBytes();
    if (rare.stream?.timer?.isRunning === false) startStreamTimeout(call);
  }

  #isTransparent({ streamRefused }: CallFailure): boolean {
    return streamRefused === true && this.#transparentCount < maxTransparentRetries;
  }

  /** Resends a call whose stream was refused, without backoff, retry budget or attempt count (gRFC A6). */
  #sendTransparently(id: string, { error }: CallFailure): void {
    const call = this.#call;
    const { route } = call;
    const routing = call.useRouting();
    this.#transparentCount++;
    call.attempt--;
    routing.reason = "retry";
    call.state = "new";
    const isChosen = routing.only !== undefined;
    call.sendTo(
      isChosen ? route.pickSame(id) : route.pickAgain(call.options?.hashKey, this.#tried, call.method),
      error,
    );
  }

  #sendElsewhere({ error }: CallFailure): void {
    const call = this.#call;
    call.useRouting().reason = "elsewhere";
    call.state = "new";
    call.sendTo(call.route.pickUntried(call.options?.hashKey, this.#tried, call.method), error);
  }

  /** Resends the call at once to the same endpoint, whose server rejected it for not knowing its message schemas. */
  #sendAtOnce(id: string, { error }: CallFailure): void {
    const call = this.#call;
    this.#keep();
    call.useRouting().reason = "schemas";
    call.state = "new";
    call.sendTo(call.route.pickSame(id), error);
  }

  /** Retries the call after a backoff, or fails it if retries are off or the deadline or retry budgets forbid it. */
  #sendLater(failure: CallFailure, verdict: RetryVerdict, id: string, instance: ServerIdentity | undefined): void {
    const call = this.#call;
    const { core, plan } = call;
    const { retryAfterMs } = failure.error;
    const delayMs = core.retryDelayMs(this.#retryCount + 1, plan.retry, retryAfterMs);
    const why = !plan.retries ? "retries off" : this.#hasTimeFor(delayMs) ? this.#pay() : "deadline";
    if (why !== undefined) return this.#giveUp(failure, why);
    this.#retryCount++;
    core.counts.retries++;
    noteDecision(call, { type: "backoff", atMs: sinceStartMs(call), delayMs, asked: retryAfterMs !== undefined });
    this.#sleep(failure, delayMs, () => {
      const routing = call.useRouting();
      routing.reason = "retry";
      if (verdict !== "again") this.#sendToSame(id, instance as ServerIdentity, failure);
      else if (routing.only !== undefined) call.sendTo(call.route.pickSame(id), failure.error);
      else call.sendTo(chooseRoute(call).pickAgain(call.options?.hashKey, this.#tried, call.method), failure.error);
    });
  }

  /** Deducts one retry from the call's and the service's retry budgets. Returns the reason if either is exhausted. */
  #pay(): NoRetryReason | undefined {
    const call = this.#call;
    if (this.#isFree()) {
      this.#wasFree = true;
      return undefined;
    }
    const why = call.plan.budget.withdrawFor(call.retries);
    if (why === undefined) call.retries--;
    return why;
  }

  /**
   * Whether this retry is exempt from the retry budgets: true for the first retry after a lost connection. A dying
   * server fails all its calls at once, which is no retry storm; a request that crashes every server is still limited.
   */
  #isFree(): boolean {
    return !this.#wasFree && (this.#isLost || this.#call.latest?.connection?.state === "closed");
  }

  #hasTimeFor(delayMs: number): boolean {
    return !this.#call.core.closed && delayMs < Math.min(this.#call.leftMs, neverMs);
  }

  #giveUp({ error }: CallFailure, why: NoRetryReason): void {
    noteDecision(this.#call, { type: "no retry", atMs: sinceStartMs(this.#call), why });
    this.#call.fail(error);
  }

  #waitsForReady({ error, handled }: CallFailure): boolean {
    if (handled !== "no" || error.code !== "unavailable" || !waitsForReady(this.#call)) return false;
    return this.#isReplayable() && !isPinnedToInstance(this.#pinningFacts());
  }

  #sleep(failure: CallFailure, delayMs: number, go: () => void): void {
    const call = this.#call;
    const { core } = call;
    if (!this.#hasTimeFor(delayMs)) return this.#giveUp(failure, "deadline");
    call.state = "backoff";
    core.pausedCalls.add(call);
    this.#cancelBackoff = core.clock.after(delayMs, () => {
      this.stop();
      call.state = "new";
      go();
    });
  }

  /**
   * Resends a deduplicated (`once`) call to the process that received it, since only that process knows whether it ran.
   * The same address may be a new process, so this waits for the server's identity in the connection preface.
   */
  #sendToSame(id: string, instance: ServerIdentity, failure: CallFailure): void {
    const call = this.#call;
    const pick = call.route.pickSame(id);
    if (pick === undefined) return call.fail(failure.error);
    setPick(call, pick);
    const { channel } = pick.endpoint;
    const connection = channel.acquire();
    const server = connection?.server;
    const again = (): void => this.#sendToSame(id, instance, failure);
    if (connection === undefined || server === undefined) {
      reportOutcome(call, "refused");
      // The process has exited, and no other process knows the call's outcome.
      if (connection === undefined && channel.isRefused) return call.fail(failure.error);
      this.#sleep(failure, identityPollMs, again);
      return;
    }
    const { credentials } = call.core;
    if (server.id !== instance.id || server.generation !== instance.generation) {
      reportOutcome(call, "refused");
      call.fail(failure.error);
    } else if (credentials === undefined) call.sendOn(connection);
    else sendWithCredentials(call, credentials, connection, channel, () => (reportOutcome(call, "refused"), again()));
  }
}

/** Whether the attempt's connection was established. Some transports do not report a peer. */
function wasReached(connection: ClientConnection | undefined): boolean {
  return connection !== undefined && (connection.peer !== undefined || connection.state === "ready");
}
