import { setTimeout as sleep } from "node:timers/promises";
import { type Interceptor, RpcError } from "pipit";
import type { Fault } from "../contracts/index.ts";
import { isControlCall } from "./telemetry.ts";

/** Simulates faults of a server, as requested by `demo.Process`. Its own calls and the admin service are not affected. */
export class FaultInjector {
  fault: Fault = { type: "none", value: {} };
  #calls = 0;

  readonly interceptor: Interceptor = async (request, next) => {
    if (isControlCall(request.method)) return next(request);
    const { fault } = this;
    switch (fault.type) {
      case "none":
        return next(request);
      case "slow":
        await sleep(fault.value.delayMs, undefined, { signal: request.signal }).catch(() => {});
        return next(request);
      case "failing":
        // Evenly spread and not random: with a share of 0.25, every fourth call fails.
        if (Math.floor(++this.#calls * fault.value.share) > Math.floor((this.#calls - 1) * fault.value.share)) {
          throw new RpcError("unavailable", "Injected fault: this instance fails calls");
        }
        return next(request);
      default:
        return fault satisfies never;
    }
  };
}
