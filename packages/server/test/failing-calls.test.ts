import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { type Code, RpcError, service, unary } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { afterCall, createServer } from "../src/index.ts";
import { ListeningTransport, type ScriptedCall } from "./support/listening-transport.ts";

const Jobs = service("server.Jobs", { run: unary<string, unknown>() });
const notFound = (): Promise<never> => Promise.reject(new RpcError("not_found", "No such job"));

/** Runs one call to its end. Returns the codes that the observer and `afterCall` got, and what `onError` got. */
async function runCall(t: TestContext, handler: () => Promise<unknown>, protocol: Partial<ScriptedCall> = {}) {
  const clock = virtualClock();
  const transport = new ListeningTransport();
  const codes: (Code | undefined)[] = [];
  const reported: unknown[] = [];
  const server = createServer({
    clock,
    observer: { serverCall: () => ({ onEnd: (_call, code) => void codes.push(code) }) },
    onError: (error) => void reported.push(error),
  }).handle(Jobs, {
    run(_, context) {
      afterCall(context, ({ code }) => codes.push(code));
      return handler();
    },
  });
  t.after(() => clock.runUntil(server.close()));
  await server.listen({ transport });
  transport.call(Jobs.methods.run, "", protocol);
  await clock.advance(1);
  assert.equal(server.stats().inFlight, 0);
  return { codes, reported };
}

test("a call that is cancelled while its error is encoded counts as cancelled", async (t) => {
  function fail(this: ScriptedCall): void {
    if (!this.open) return;
    this.open = false;
    this.handler?.onCancel(new RpcError("cancelled", "The caller has left"));
  }
  assert.deepEqual(await runCall(t, notFound, { fail }), { codes: ["cancelled", "cancelled"], reported: [] });
});

test("a call ends although its protocol can send no error", async (t) => {
  const fail = t.mock.fn(() => assert.fail("Too long"));
  const { codes, reported } = await runCall(t, notFound, { fail });
  assert.deepEqual([codes, reported.length, fail.mock.callCount()], [["internal", "internal"], 2, 2]);
});

test("a returned error fails only its call, even if its message cannot be converted to text", async (t) => {
  const error = Object.assign(new Error(), { message: { toString: 1 } });
  const { codes, reported } = await runCall(t, () => Promise.resolve(error));
  assert.deepEqual([codes, reported.length], [["internal", "internal"], 1]);
});
