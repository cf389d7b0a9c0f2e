import type { Clock } from "@pipit/core";
import type { CallRecord, RpcError } from "pipit";
import type { MethodName } from "./system/protocols.ts";

/** What one call has asked for, what has run for it, and what its caller has got. */
export interface Call {
  readonly id: number;
  readonly method: MethodName;
  readonly handlerMs: number;
  /** The ids of the servers that have started its handler. */
  readonly runs: string[];
  /** How many of these runs the shared reply store has committed. */
  commitCount: number;
  onEndCount: number;
  attempts: CallRecord["attempts"];
  /** Whether interceptors or a fallback have delayed or failed the call on purpose. */
  isLayered: boolean;
  result?: {
    readonly error: RpcError | undefined;
    readonly tookMs: number;
    /** How many runs had started by then. */
    readonly runCount: number;
  };
}

/** A broken rule, with the facts that `exceptions.ts` needs. */
export interface Failure {
  /** The same text in every run, so that a scenario can shrink while it breaks the same rule. */
  readonly rule: string;
  readonly detail?: string | undefined;
  readonly call?: Call;
  /** How long after its server had closed a handler started. */
  readonly lateMs?: number;
  /** Whether only the weight differs, of a lease that has metadata which the registry refuses. */
  readonly hasRefusedMetadata?: boolean;
}

/** The record of one run. */
export class History {
  readonly calls: Call[] = [];
  readonly failures: Failure[] = [];
  readonly #entries: { readonly atMs: number; readonly text: string }[] = [];
  readonly #clock: Clock;
  readonly #startMs: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#startMs = clock.now();
  }

  get lines(): string[] {
    return this.#entries.map(({ atMs, text }) => `${atMs.toFixed(0).padStart(7)} ${text}`);
  }

  log(text: string): void {
    this.#entries.push({ atMs: this.#clock.now() - this.#startMs, text });
  }

  addCall(method: MethodName, handlerMs: number): Call {
    const call: Call = {
      id: this.calls.length,
      method,
      handlerMs,
      runs: [],
      commitCount: 0,
      onEndCount: 0,
      attempts: [],
      isLayered: false,
    };
    this.calls.push(call);
    return call;
  }

  fail(...failures: Failure[]): void {
    for (const failure of failures) this.log(`FAILED: ${describeFailure(failure)}`);
    this.failures.push(...failures);
  }
}

export function describeFailure({ rule, detail, call }: Failure): string {
  return [rule, detail, call && describeCall(call)].filter((part) => part !== undefined).join(": ");
}

export function describeResult({ id, method, result }: Call): string {
  if (result === undefined) return `call ${id} ${method} is open`;
  const { error } = result;
  if (error === undefined) return `call ${id} ${method} succeeds`;
  return `call ${id} ${method} fails with ${error.code} (handled: ${error.handled}) ${error.message}`;
}

function describeCall(call: Call): string {
  const attempts = call.attempts
    .slice(0, 6)
    .map(({ endpoint, reason, code }) => `${endpoint} ${reason} ${code ?? "ok"}`);
  return `${describeResult(call)}; ${call.attempts.length} attempts [${attempts.join(", ")}]; ran on [${call.runs.join(", ")}]`;
}

/** A failure for each counter that is not zero. */
export function expectZero(owner: string, counters: Readonly<Record<string, number>>): Failure[] {
  return Object.entries(counters)
    .filter(([, count]) => count !== 0)
    .map(([name, count]) => ({ rule: `a ${owner}'s ${name} is not zero`, detail: String(count) }));
}
