import type { CallFailure, ClientConnection, NoRetryReason, RpcError, ServerIdentity } from "@pipit/core";
import { sendWithCredentials } from "../waiting/call-credentials.ts";
import { reportOutcome, setPick } from "../report/call-pick.ts";
import { noteDecision, sinceStartMs } from "../report/call-report.ts";
import type { Attempt } from "../state/attempt.ts";
import { waitAt, waitsForReady } from "../waiting/call-wait.ts";
import type { Call } from "../state/call.ts";
import {
  belongsWhereItWas,
  type CallTies,
  isReplayable,
  judgeRetry,
  mayLackMethod,
  type RetryVerdict,
} from "./retry-policy.ts";
import { watchSilence } from "../waiting/watch-silence.ts";

/** Pause of a `once` call before it checks again whether the server has sent its identity, in milliseconds. */
const identityPollMs = 5;

/**
 * What follows a failed attempt of a call: another attempt, elsewhere or after a backoff, or the end of the call. `retry-policy.ts`
 * decides whether the call may be sent again; this class applies the budgets, waits and picks the endpoint. Made at the first failure.
 */
export class CallRetry {
  readonly #call: Call;
  /** Ids of the endpoints that have had an attempt. */
  readonly #tried = new Set<string>();
  #retryCount = 0;
  /** Whether the connection was given up as lost, though it is still open for other calls. */
  #isLost = false;
  /** Whether a retry was free, because the call's connection was lost. */
  #wasFree = false;
  #cancelBackoff: (() => void) | undefined;

  constructor(call: Call) {
    this.#call = call;
  }

  /** Sends the call again after a failed attempt, or ends it. The balancer and the log know of the failure already. */
  after(failure: CallFailure): void {
    const call = this.#call;
    if (call.core.closed) return call.fail(failure.error);
    const { connection, pick } = call.latest as Attempt;
    const { channel, id } = pick.endpoint;
    if (failure.rebinds === true && this.#isReplayable()) return this.#sendAtOnce(id, failure);
    this.#tried.add(id);
    if (mayLackMethod(failure)) channel.learnLack(call.method);
    const instance = connection?.server;
    const verdict = this.#judge(failure, instance);
    if (verdict === "no") return this.#endOrWait(failure);
    this.#keep();
    if (verdict === "elsewhere") this.#sendElsewhere(failure);
    else if (this.#waitsForReady(failure)) this.#endOrWait(failure);
    else this.#sendLater(failure, verdict, id, instance);
  }

  /** The server of this attempt gives no sign of life: sends the call elsewhere as if the connection had been lost. */
  afterSilence(failure: CallFailure): void {
    this.#isLost = true;
    this.after(failure);
  }

  /** Sends a `once` call to the process that has got it already, on another connection than before. Fails it with `error` if there is none. */
  sendToSame(id: string, instance: ServerIdentity, error: RpcError): void {
    this.#sendToSame(id, instance, { error, handled: "maybe", refused: false, retriesReturned: 0 });
  }

  /** Ends the backoff, if there is one. */
  stop(): void {
    if (this.#cancelBackoff === undefined) return;
    this.#cancelBackoff();
    this.#cancelBackoff = undefined;
    this.#call.core.sleepers.delete(this.#call);
  }

  #judge(failure: CallFailure, instance: ServerIdentity | undefined): RetryVerdict {
    const { latest, method, plan, rare } = this.#call;
    return judgeRetry({
      failure,
      ...this.#ties(),
      replayable: this.#isReplayable(),
      untried: rare?.only === undefined && plan.route.hasUntried(this.#tried, method),
      unreachable: !wasReached(latest?.connection),
      instance,
    });
  }

  #isReplayable(): boolean {
    return isReplayable(this.#call.rare);
  }

  #ties(): CallTies {
    const { method, plan, rare } = this.#call;
    const mayHaveRun = rare?.log !== undefined && rare.log.handled !== "no";
    return { idempotency: method.idempotency, mayHaveRun, sharedStore: plan.sharedReplyStore };
  }

  /** No endpoint is left to try: fails the call, or lets it wait until one takes calls. */
  #endOrWait(failure: CallFailure): void {
    const call = this.#call;
    if (!this.#waitsForReady(failure)) return call.fail(failure.error);
    this.#keep();
    waitAt(call, call.plan.route, failure.error);
  }

  /** Keeps the request for another attempt. If a server had accepted this one, the time limit for acceptance starts anew. */
  #keep(): void {
    const call = this.#call;
    const rare = call.useRare();
    rare.requestBytes ??= call.latest?.stream?.takeRequestBytes();
    if (rare.timer?.isRunning === false) watchSilence(call);
  }

  #sendElsewhere({ error }: CallFailure): void {
    const call = this.#call;
    call.useRare().reason = "elsewhere";
    call.state = "new";
    call.sendTo(call.plan.route.pickUntried(call.options?.hashKey, this.#tried, call.method), error);
  }

  /** Sends the call to the same endpoint once more, at no cost: the connection had not told it all that it needs. */
  #sendAtOnce(id: string, { error }: CallFailure): void {
    const call = this.#call;
    this.#keep();
    call.useRare().reason = "schemas";
    call.state = "new";
    call.sendTo(call.plan.route.pickSame(id), error);
  }

  /** A retry after a backoff. Takes one from the call tree's retries and one from the service's budget, unless it {@link #isFree}. */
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
      const rare = call.useRare();
      rare.reason = "retry";
      const { route } = plan;
      if (verdict !== "again") this.#sendToSame(id, instance as ServerIdentity, failure);
      else if (rare.only !== undefined) call.sendTo(route.pickSame(id), failure.error);
      else call.sendTo(route.pickAgain(call.options?.hashKey, this.#tried, call.method), failure.error);
    });
  }

  /** Pays for a retry. Returns why that is not possible, or undefined. */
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
   * One server that dies takes all of its open calls with it, however many that are. This is not the storm of retries which the budgets prevent:
   * the other servers had no part in it. Only the first retry is free, so that requests that kill every server which gets them soon meet the budget.
   */
  #isFree(): boolean {
    return !this.#wasFree && (this.#isLost || this.#call.latest?.connection?.state === "closed");
  }

  #hasTimeFor(delayMs: number): boolean {
    return !this.#call.core.closed && delayMs < this.#call.leftMs;
  }

  #giveUp({ error }: CallFailure, why: NoRetryReason): void {
    noteDecision(this.#call, { type: "no retry", atMs: sinceStartMs(this.#call), why });
    this.#call.fail(error);
  }

  #waitsForReady({ error, handled }: CallFailure): boolean {
    if (handled !== "no" || error.code !== "unavailable" || !waitsForReady(this.#call)) return false;
    return this.#isReplayable() && !belongsWhereItWas(this.#ties());
  }

  #sleep(failure: CallFailure, delayMs: number, go: () => void): void {
    const call = this.#call;
    const { core } = call;
    if (!this.#hasTimeFor(delayMs)) return this.#giveUp(failure, "deadline");
    call.state = "backoff";
    core.sleepers.add(call);
    this.#cancelBackoff = core.clock.after(delayMs, () => {
      this.stop();
      call.state = "new";
      go();
    });
  }

  /**
   * Sends a `once` call to the process that got it before, the only one that can know whether it ran. The address does not prove that it
   * is the same process, so this waits until the connection's preface has told the server's identity.
   */
  #sendToSame(id: string, instance: ServerIdentity, failure: CallFailure): void {
    const call = this.#call;
    const pick = call.plan.route.pickSame(id);
    if (pick === undefined) return call.fail(failure.error);
    setPick(call, pick);
    const { channel } = pick.endpoint;
    const connection = channel.acquire();
    const server = connection?.server;
    const again = (): void => this.#sendToSame(id, instance, failure);
    if (connection === undefined || server === undefined) {
      reportOutcome(call, "refused");
      // The process that knows the call has ended, and nobody else can tell how.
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

/** Whether the attempt was on a connection that had been opened. Some wires do not know their peer. */
function wasReached(connection: ClientConnection | undefined): boolean {
  return connection !== undefined && (connection.peer !== undefined || connection.state === "ready");
}
