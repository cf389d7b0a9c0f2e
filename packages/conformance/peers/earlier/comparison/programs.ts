import { dnsPrograms } from "./dns.ts";
import { flowControlPrograms } from "./flow-control.ts";
import { interceptorPrograms } from "./interceptors.ts";
import { overloadPrograms } from "./overload.ts";
import type { Program } from "./program.ts";
import { proxyPrograms } from "./proxies.ts";
import { resiliencePrograms } from "./resilience.ts";
import { shutdownPrograms } from "./shutdown.ts";
import { valuePrograms } from "./values.ts";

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
};
