// The script of the test page.
import { createClient } from "pipit";
import { disableCodeGeneration } from "pipit/codec";
import { createFetchClient, webSocket } from "pipit/http/client";
import { Lab } from "./contract.ts";
import { counted, failure, reconnects, scenarios } from "./scenarios.ts";

/** What the tests find in the page. */
export const lab = {
  counted,
  failure,
  reconnects,
  scenarios,
  disableCodeGeneration,
  overWebSocket: (target: string) => createClient({ target, transport: webSocket() }).service(Lab),
  overFetch: (options: Parameters<typeof createFetchClient>[1]) => createFetchClient(Lab, options),
  /** What the Content-Security-Policy has blocked. */
  violations: [] as string[],
};

const page = globalThis as unknown as EventTarget;
page.addEventListener("securitypolicyviolation", (event) => {
  lab.violations.push((event as Event & { blockedURI: string }).blockedURI);
});
Object.assign(globalThis, { lab });
