import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, type ServerOptions, service, string, unary } from "pipit";
import { fakeClock, memory } from "pipit/testing";
import { outcome } from "../../../packages/conformance/test/support/outcome.ts";
import { warningsOf } from "../../../tooling/warnings.ts";

const Orders = service("overload.Orders", { find: unary(string, string) });
/** Database connections that the handlers share, and how long each query takes, in milliseconds. */
const connections = 2;
const queryMs = 20;
const perSecond = (connections * 1000) / queryMs;

/** Makes twice as many calls as the server can answer for 20 s, after some that it can. Returns the share of what it can do that was answered in time. */
async function answered(options: ServerOptions): Promise<number> {
  const clock = fakeClock();
  const link = memory();
  let free = connections;
  const waiting: (() => void)[] = [];
  const server = createServer({ clock, ...options }).handle(Orders, {
    async find(id) {
      if (free === 0) await new Promise<void>((resolve) => void waiting.push(resolve));
      else free--;
      await new Promise<void>((resolve) => void clock.after(queryMs, resolve));
      const next = waiting.shift();
      if (next === undefined) free++;
      else next();
      return id;
    },
  });
  await clock.runUntil(server.listen({ transport: link }));
  const client = createClient({ target: link.address, transport: link, clock, defaults: { timeoutMs: 1000 } });
  const { find } = client.service(Orders);
  for (let count = 0; count < 2000; count++) await clock.runUntil(find("calm"));
  let good = 0;
  const calls: Promise<void>[] = [];
  for (let count = 0; count < 20 * 2 * perSecond; count++) {
    calls.push(outcome(find("busy")).then((end) => void (good += "value" in end ? 1 : 0)));
    await clock.advance(1000 / (2 * perSecond));
  }
  await clock.runUntil(Promise.all(calls));
  await clock.runUntil(Promise.all([client.close(), server.close()]));
  return good / (20 * perSecond);
}

test("an overloaded server warns once, and with the advised limit it answers as many calls as it can", async () => {
  const warnings = await warningsOf(async () => {
    assert.ok((await answered({ overloadProtection: false })) < 0.2, "without a limit hardly any call is in time");
  });
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] ?? "", /lower maxConcurrentCalls from 8192 to one or two times the size/);
  const limited = async (): Promise<void> => assert.ok((await answered({ maxConcurrentCalls: connections })) > 0.9);
  assert.deepEqual(await warningsOf(limited), []);
});

test("a server on which a third of the calls time out does not warn of overload", async () => {
  const clock = fakeClock();
  const link = memory();
  const server = createServer({ clock }).handle(Orders, { find: (id) => id || new Promise<never>(() => {}) });
  await clock.runUntil(server.listen({ transport: link }));
  const client = createClient({ target: link.address, transport: link, clock, defaults: { timeoutMs: 100 } });
  const { find } = client.service(Orders);
  const warnings = await warningsOf(async () => {
    for (let round = 0; round < 500; round++)
      await clock.runUntil(Promise.all(["a", "b", ""].map((id) => outcome(find(id)))));
  });
  assert.deepEqual([warnings, server.stats().calls.deadlinesExceeded >= 499], [[], true]);
  await clock.runUntil(Promise.all([client.close(), server.close({ graceMs: 0 })]));
});
