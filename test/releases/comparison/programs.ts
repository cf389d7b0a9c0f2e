import { balancingPrograms } from "./balancing.ts";
import { codecPrograms } from "./codecs.ts";
import type { Version } from "./differences.ts";
import { dnsPrograms } from "./dns.ts";
import { endedCallPrograms } from "./ended-calls.ts";
import { flowControlPrograms } from "./flow-control.ts";
import { framePrograms } from "./frames.ts";
import { fetchGatewayPrograms, gatewayPrograms } from "./gateways.ts";
import { handlerPrograms } from "./handlers.ts";
import { headerPrograms } from "./headers.ts";
import { interceptorPrograms } from "./interceptors.ts";
import { overloadPrograms } from "./overload.ts";
import type { Program } from "./program.ts";
import { proxyPrograms } from "./proxies.ts";
import { queuedCallPrograms } from "./queued-calls.ts";
import { recoveryPrograms } from "./recovery.ts";
import { replayPrograms } from "./replays.ts";
import { resiliencePrograms } from "./resilience.ts";
import { shutdownPrograms } from "./shutdown.ts";
import { subscriptionPrograms } from "./subscriptions.ts";
import { valuePrograms } from "./values.ts";

const since16 = { ...gatewayPrograms, ...endedCallPrograms };
const since17 = {
  ...balancingPrograms,
  ...fetchGatewayPrograms,
  ...framePrograms,
  ...replayPrograms,
  ...subscriptionPrograms,
};
const since18 = { ...codecPrograms, ...handlerPrograms, ...headerPrograms, ...queuedCallPrograms, ...recoveryPrograms };

/** The programs whose observations are compared between releases, by name. */
export const programs: Readonly<Record<string, Program>> = {
  ...valuePrograms,
  ...interceptorPrograms,
  ...flowControlPrograms,
  ...resiliencePrograms,
  ...proxyPrograms,
  ...overloadPrograms,
  ...dnsPrograms,
  ...shutdownPrograms,
  ...since16,
  ...since17,
  ...since18,
};

/** The oldest version with which a program is compared, usually the first that has its API. */
export function firstVersionOf(program: string): Exclude<Version, "today"> {
  if (program in since18) return "1.8";
  if (program in since17) return "1.7";
  return program in since16 ? "1.6" : "1.0";
}
