import type { AttemptRecord, CallDecision, CallRecord, Handled, Method, RpcError } from "@pipit/core";

/** Collects the attempts and decisions of a call, for its {@link CallRecord}. */
export class CallLog {
  readonly attempts: AttemptRecord[] = [];
  readonly decisions: CallDecision[] = [];
  #waitedMs = 0;
  #handled: Handled = "no";

  /** Whether the handler may have run in any attempt: `yes` outranks `maybe`, which outranks `no`. */
  get handled(): Handled {
    return this.#handled;
  }

  waited(ms: number): void {
    this.#waitedMs += ms;
  }

  attempt(record: AttemptRecord): void {
    this.attempts.push(record);
    const handled = record.handled ?? "yes";
    if (handled === "yes" || (handled === "maybe" && this.#handled === "no")) this.#handled = handled;
  }

  decided(decision: CallDecision): void {
    this.decisions.push(decision);
  }

  record(method: Method, target: string, elapsedMs: number, tag: string | undefined): CallRecord {
    const { decisions } = this;
    // Attempts are logged when they end, and a hedge may end before the original attempt.
    const attempts = this.attempts.sort((a, b) => a.startedAtMs - b.startedAtMs);
    const { service, name } = method;
    const record = { service, method: name, target, elapsedMs, waitedMs: this.#waitedMs, attempts, decisions };
    return tag === undefined ? record : { ...record, tag };
  }
}

/** Returns the fields that describe a failed attempt in a call's history: code, message, and if the handler ran. */
export function failureFields(error: RpcError, handled: Handled): Pick<AttemptRecord, "code" | "message" | "handled"> {
  return { code: error.code, message: error.message, handled };
}
