import assert from "node:assert/strict";
import { test } from "node:test";
import { service, unary } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { createServer } from "../src/index.ts";
import { ListeningTransport } from "./support/listening-transport.ts";

const Jobs = service("server.Jobs", { run: unary<string, string>() });

test("a queued call does not start after its deadline, even if its timer has not fired yet", async (t) => {
  const clock = virtualClock();
  const transport = new ListeningTransport();
  const started: string[] = [];
  let finish = (): void => undefined;
  const gate = new Promise<string>((resolve) => (finish = () => resolve("done")));
  const server = createServer({ clock, maxConcurrentCalls: 1 }).handle(Jobs, {
    run: (name) => (started.push(name), gate),
  });
  await server.listen({ transport });
  transport.call(Jobs.methods.run, "running");
  const late = transport.call(Jobs.methods.run, "late", { deadlineMs: 100 });
  transport.call(Jobs.methods.run, "in time", { deadlineMs: 1000 });
  await clock.advance(1);
  assert.equal(server.stats().queued, 2);

  // As if the running handler had blocked the event loop: time has passed, but no timer has fired.
  const now = clock.now.bind(clock);
  t.mock.method(clock, "now", () => now() + 200);
  finish();
  await clock.advance(1);
  assert.deepEqual([started, late.error?.code], [["running", "in time"], "deadline_exceeded"]);
  await clock.runUntil(server.close());
});
