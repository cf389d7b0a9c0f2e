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

/** What calls are counted with. */
interface Instruments {
  readonly furtherAttempts: Counter;
  /** Without {@link Durations}. */
  readonly durations: Readonly<Record<Side, Histogram>> | undefined;
}

/**
 * Counts calls in the instruments of the process, as soon as it has a meter provider. Before that, OpenTelemetry gives out meters that never count anything,
 * and a program may well start its SDK after Pipit's telemetry.
 */
export class LateInstruments {
  readonly #durations: Durations | undefined;
  #made: Instruments | undefined = undefined;
  #stopGauges: () => void = () => undefined;
  #isStopped = false;

  /** @param durations counts how long calls take, in place of the SDK */
  constructor(durations: Durations | undefined) {
    this.#durations = durations;
  }

  /** Whether there is a meter provider. */
  get ready(): boolean {
    return this.#current() !== undefined;
  }

  /** A call has ended, in this scope. */
  recordCall(side: Side, names: CallNames, code: Code | undefined, seconds: number, scope: Scope): void {
    const attributes = durationAttributes(side, names, code);
    if (this.#durations === undefined) this.#current()?.durations?.[side].record(seconds, attributes, scope);
    else this.#durations.record(side, seconds, attributes);
  }

  recordFurtherAttempts(names: CallNames, count: number): void {
    this.#current()?.furtherAttempts.add(count, names.attributes);
  }

  /** Calls that have begun are still counted. */
  stop(): void {
    this.#isStopped = true;
    this.#stopGauges();
  }

  #current(): Instruments | undefined {
    return this.#made ?? this.#make();
  }

  #make(): Instruments | undefined {
    const meter = metrics.getMeter("@pipit/opentelemetry");
    if (meter === createNoopMeter()) return undefined;
    if (!this.#isStopped) this.#stopGauges = observeGauges(meter);
    this.#made = {
      furtherAttempts: meter.createCounter("pipit.client.further_attempts", {
        description: "Retries, hedges and calls that a server had refused",
        unit: "{attempt}",
      }),
      durations:
        this.#durations === undefined
          ? { client: duration(meter, "client"), server: duration(meter, "server") }
          : undefined,
    };
    return this.#made;
  }
}

function duration(meter: Meter, side: Side): Histogram {
  const { name, description } = durationNames[side];
  const advice = { explicitBucketBoundaries: [...durationBounds] };
  return meter.createHistogram(name, { description, unit: "s", advice });
}
