import dns from "node:dns";
import { mock } from "node:test";
import { createClient, type RpcError, service, string, tcp, unary } from "pipit";
import { fakeClock } from "pipit/testing";
import type { Observations, Program } from "./program.ts";

const Payments = service("compared.Payments", { charge: unary(string, string) });

/** Makes calls in virtual time while the system resolver never answers. No socket is opened. */
async function callWithDeadNameServer(): Promise<Observations> {
  const lookup = mock.method(dns.promises, "lookup", () => new Promise(() => undefined));
  const observed: Record<string, unknown> = {};
  try {
    for (const seconds of [1, 5, 10]) {
      const clock = fakeClock();
      const client = createClient({ target: "payments.test:80", transport: tcp(), clock });
      const call = client.service(Payments).charge("cart", { timeoutMs: 1000 * seconds });
      const { code, handled } = (await clock.runUntil(call.catch((error: unknown) => error))) as RpcError;
      observed[`code with a timeout of ${seconds} s`] = code;
      observed[`handled with a timeout of ${seconds} s`] = handled;
      await clock.runUntil(client.close());
    }
  } finally {
    lookup.mock.restore();
  }
  return observed;
}

/** Programs about the lookup of a target's host name. */
export const dnsPrograms: Readonly<Record<string, Program>> = {
  "a dead name server": { native: callWithDeadNameServer },
};
