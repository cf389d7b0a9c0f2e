import type { Clock, Method, ServerCallWatch } from "@pipit/core";
import { CallMeter } from "./call-meter.ts";
import type { ServiceActivity } from "./contract.ts";

/** Measures the calls of one service: those that have ended, those in flight, and those that were refused. */
export class ServiceMeter {
  readonly #clock: Clock;
  readonly #ended: CallMeter;
  readonly #shed: CallMeter;
  readonly #incompatible: CallMeter;
  #incompatibleMethod: string | undefined;
  #inFlight = 0;

  /** @param sinceMs when measuring began, on `clock` */
  constructor(clock: Clock, sinceMs: number) {
    this.#clock = clock;
    this.#ended = new CallMeter(clock, sinceMs);
    this.#shed = new CallMeter(clock, sinceMs);
    this.#incompatible = new CallMeter(clock, sinceMs);
  }

  /** Counts a call as in flight, and returns the observer hook for its end. */
  start({ kind }: Method): ServerCallWatch {
    this.#inFlight++;
    // A stream's duration is no latency.
    const startedAtMs = kind === "unary" || kind === "oneway" ? this.#clock.now() : undefined;
    return {
      onEnd: (_call, code) => {
        this.#inFlight--;
        this.#ended.record(code !== undefined, startedAtMs);
      },
    };
  }

  refuse(method: Method, reason: "overload" | "incompatible"): void {
    if (reason === "overload") return this.#shed.record(true, undefined);
    this.#incompatible.record(true, undefined);
    this.#incompatibleMethod = method.name;
  }

  activity(): ServiceActivity {
    const incompatible = this.#incompatible.rates().callsPerSecond;
    const refusedPerSecond = this.#shed.rates().callsPerSecond + incompatible;
    return {
      ...this.#ended.rates(),
      ...(this.#inFlight > 0 && { inFlight: this.#inFlight }),
      ...(refusedPerSecond > 0 && { refusedPerSecond }),
      ...(incompatible > 0 && { incompatibleMethod: this.#incompatibleMethod }),
    };
  }
}
