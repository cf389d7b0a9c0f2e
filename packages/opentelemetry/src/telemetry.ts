import { context, type Context as Scope, INVALID_TRACEID, type Span, trace, type Tracer } from "@opentelemetry/api";
import {
  type ClientCallWatch,
  type Code,
  type Context,
  type ObservedCall,
  observeProcess,
  type Observer,
  type RpcError,
  type ServerCallWatch,
  systemClock,
} from "@pipit/core";
import { processWide } from "@pipit/core/internal";
import { type CallDurations, Durations } from "./call-durations.ts";
import { type CallNames, namesOf } from "./conventions.ts";
import { LateInstruments } from "./instruments.ts";
import { endClientSpan, endServerSpan, startSpan } from "./spans.ts";
import { nowMs } from "./system-time.ts";
import { extract, inject, isUnsampled, passOn, type Sent } from "./trace-context.ts";

/** How long to wait for a meter provider before looking again, in milliseconds, if there are no calls. */
const lookAgainMs = 1000;

/** Marks the observer of the process, also for another copy of this package, so that no call is told twice. */
const mark: unique symbol = Symbol.for("pipit.opentelemetry.1") as never;

interface Running {
  /** How many have started it, and not ended it. */
  users: number;
  end(): void;
}

/** Options of {@link startTelemetry}. They make it cost less. */
export interface TelemetryOptions {
  /** Counts how long calls take, in place of the SDK's histograms. */
  readonly durations?: CallDurations | undefined;
  /**
   * Whether calls of a trace that is not sampled are never sampled either, so that the sampler need not be asked. That is what `ParentBasedSampler` does, which
   * the SDK uses if it is given no other. Default false.
   */
  readonly parentDecides?: boolean | undefined;
}

/**
 * From now on, all clients and servers of the process tell OpenTelemetry of their calls: a span and a duration for each, and gauges. Call it before or after
 * the SDK is started, and before or after clients and servers are made. To call it again changes nothing.
 *
 * @example
 * ```ts
 * import { startTelemetry } from "@pipit/opentelemetry";
 *
 * startTelemetry();
 * ```
 * @returns a function that ends it, once all who have called this have ended it
 */
export function startTelemetry(options: TelemetryOptions = {}): () => void {
  const running =
    processWide()
      .observers.map((observer) => (observer as Marked)[mark])
      .find(Boolean) ?? start(options);
  running.users++;
  let isUser = true;
  return () => {
    if (isUser && --running.users === 0) running.end();
    isUser = false;
  };
}

interface Marked extends Observer {
  readonly [mark]?: Running | undefined;
}

function start({ durations, parentDecides = false }: TelemetryOptions): Running {
  if (durations !== undefined && !(durations instanceof Durations)) {
    throw new TypeError("Option durations: expected what callDurations() returns");
  }
  const instruments = new LateInstruments(durations);
  const running = { users: 0, end };
  const tracer = trace.getTracer("@pipit/opentelemetry");
  const observer: Marked = { ...observerOf(tracer, instruments, parentDecides), [mark]: running };
  const leave = observeProcess(observer);
  let stopLooking = (): void => undefined;
  const look = (): void => {
    // Servers that nobody calls have gauges, too.
    if (!instruments.ready) stopLooking = systemClock.after(lookAgainMs, look, { background: true });
  };
  function end(): void {
    stopLooking();
    leave();
    instruments.stop();
  }
  look();
  return running;
}

function observerOf(tracer: Tracer, instruments: LateInstruments, parentDecides: boolean): Observer {
  return {
    clientCall(call) {
      const names = namesOf("client", call);
      const caller = context.active();
      // It may have waited for a place already, or even in vain.
      const { elapsedMs } = call;
      const startedMs = nowMs() - elapsedMs;
      const passedOn = parentDecides ? passOn(caller) : undefined;
      if (passedOn !== undefined) return new ClientWatch(instruments, names, undefined, passedOn, caller, startedMs);
      const span = startSpan(tracer, names, caller, elapsedMs);
      return new ClientWatch(instruments, names, span, inject(caller, span), caller, startedMs);
    },
    serverCall(call) {
      const names = namesOf("server", call);
      const caller = extract(call);
      const span = parentDecides && isUnsampled(caller) ? undefined : startSpan(tracer, names, caller);
      return new ServerWatch(instruments, names, span, caller);
    },
  };
}

class ClientWatch implements ClientCallWatch {
  readonly traceparent: string | undefined;
  readonly metadata: Readonly<Record<string, string>> | undefined;
  readonly #instruments: LateInstruments;
  readonly #names: CallNames;
  readonly #span: Span | undefined;
  readonly #caller: Scope;
  readonly #startedMs: number;

  /** @param span undefined if the caller's trace is not sampled, and so neither is the call */
  constructor(
    instruments: LateInstruments,
    names: CallNames,
    span: Span | undefined,
    { traceparent, metadata }: Sent,
    caller: Scope,
    startedMs: number,
  ) {
    this.#instruments = instruments;
    this.#names = names;
    this.#span = span;
    this.#caller = caller;
    this.#startedMs = startedMs;
    this.traceparent = traceparent;
    this.metadata = metadata;
  }

  onEnd(call: ObservedCall, error: RpcError | undefined): void {
    const elapsedMs = nowMs() - this.#startedMs;
    this.#instruments.recordCall("client", this.#names, error?.code, elapsedMs / 1000, this.#caller);
    if (call.attempt > 1) this.#instruments.recordFurtherAttempts(this.#names, call.record.attempts.length - 1);
    if (this.#span !== undefined) endClientSpan(this.#span, call, error, elapsedMs);
  }
}

class ServerWatch implements ServerCallWatch {
  readonly #instruments: LateInstruments;
  readonly #names: CallNames;
  readonly #span: Span | undefined;
  /** What is active in the handler. */
  readonly #scope: Scope;
  readonly #startedMs: number = nowMs();

  /** @param span undefined if the caller's trace is not sampled, and so neither is the call */
  constructor(instruments: LateInstruments, names: CallNames, span: Span | undefined, caller: Scope) {
    this.#instruments = instruments;
    this.#names = names;
    this.#span = span;
    this.#scope = span === undefined ? caller : scopeOf(span, caller);
  }

  run<T>(fn: () => T): T {
    return context.with(this.#scope, fn);
  }

  onError(error: unknown): void {
    this.#span?.recordException(error as Error);
  }

  onEnd(call: Context, code: Code | undefined): void {
    const seconds = (nowMs() - this.#startedMs) / 1000;
    this.#instruments.recordCall("server", this.#names, code, seconds, this.#scope);
    if (this.#span !== undefined) endServerSpan(this.#span, call, code);
  }
}

/** What is active in a handler. Without an SDK for traces that is what the caller has sent. */
function scopeOf(span: Span, caller: Scope): Scope {
  return span.spanContext().traceId === INVALID_TRACEID ? caller : trace.setSpan(caller, span);
}
