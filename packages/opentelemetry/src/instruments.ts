import {
  type Context as Scope,
  type Counter,
  createNoopMeter,
  type Histogram,
  type Meter,
  metrics,
} from "@opentelemetry/api";
import type { Code } from "@pipit/core";
import type { Durations } from "./call-durations.ts";
import { type CallNames, durationAttributes, durationBounds, durationNames, type Side } from "./conventions.ts";
import { observeGauges } from "./gauges.ts";

/** The OpenTelemetry metric instruments that record call durations and additional attempts. */
interface Instruments {
  readonly furtherAttempts: Counter;
  /** The SDK's call duration histograms. Undefined if the faster histograms of `callDurations()` are used instead. */
  readonly durations: Readonly<Record<Side, Histogram>> | undefined;
}

/**
 * Creates instruments lazily, once a meter provider is registered. Until then OpenTelemetry returns no-op meters, and
 * an application may start its SDK after `startTelemetry`.
 */
export class LazyInstruments {
  readonly #durations: Durations | undefined;
  #instruments: Instruments | undefined = undefined;
  #stopGauges: () => void = () => undefined;
  #isStopped = false;

  /** Creates no instruments yet. @param durations if given, records call durations instead of the SDK's histograms */
  constructor(durations: Durations | undefined) {
    this.#durations = durations;
  }

  /** Whether an OpenTelemetry meter provider is registered, so that metrics can be recorded. */
  get ready(): boolean {
    return this.#current() !== undefined;
  }

  /** Records the duration of a finished call. `scope` is the call's OpenTelemetry context. */
  recordCall(side: Side, names: CallNames, code: Code | undefined, seconds: number, scope: Scope): void {
    const attributes = durationAttributes(side, names, code);
    if (this.#durations === undefined) this.#current()?.durations?.[side].record(seconds, attributes, scope);
    else this.#durations.record(side, seconds, attributes);
  }

  recordFurtherAttempts(names: CallNames, count: number): void {
    this.#current()?.furtherAttempts.add(count, names.attributes);
  }

  /** Removes the gauges. Calls in flight are still recorded. */
  stop(): void {
    this.#isStopped = true;
    this.#stopGauges();
  }

  #current(): Instruments | undefined {
    return this.#instruments ?? this.#create();
  }

  #create(): Instruments | undefined {
    const meter = metrics.getMeter("@pipit/opentelemetry");
    if (meter === createNoopMeter()) return undefined;
    if (!this.#isStopped) this.#stopGauges = observeGauges(meter);
    this.#instruments = {
      furtherAttempts: meter.createCounter("pipit.client.further_attempts", {
        description: "Retries, hedged attempts, and attempts resent after a server refused them",
        unit: "{attempt}",
      }),
      durations:
        this.#durations === undefined
          ? { client: duration(meter, "client"), server: duration(meter, "server") }
          : undefined,
    };
    return this.#instruments;
  }
}

function duration(meter: Meter, side: Side): Histogram {
  const { name, description } = durationNames[side];
  const advice = { explicitBucketBoundaries: [...durationBounds] };
  return meter.createHistogram(name, { description, unit: "s", advice });
}
