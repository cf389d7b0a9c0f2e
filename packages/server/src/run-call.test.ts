import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { clientStream, RpcError, service, unary } from "@pipit/core";
import * as z from "zod";
import { cancelled, never, type Script, scriptedServer } from "../test/support/scripted-server.ts";

/** A validator whose input is the function that returns its result. */
const scripted = {
  "~standard": { version: 1, vendor: "test", validate: (check: unknown) => (check as () => never)() },
} as const;
const Checked = service("server.Checked", { one: unary(scripted, z.any()), many: clientStream(scripted, z.any()) });
const invalid = { issues: [{ message: "No name" }] };

async function validatingServer(t: TestContext) {
  const rig = await scriptedServer(t, { limits: { handshakeTimeoutMs: 500 } });
  const handled: unknown[] = [];
  rig.server.handle(Checked, {
    one: (request) => handled.push(request),
    async many(requests) {
      try {
        for await (const request of requests) handled.push(request);
      } catch (error) {
        handled.push((error as RpcError).code);
      }
    },
  });
  const check = (name: "one" | "many", result?: () => unknown) =>
    rig.transport.call(rig.transport.acceptor?.lookup(Checked.name, name) ?? assert.fail(name), result);
  return { ...rig, handled, check };
}

test("a handler gets the validator's output, and does not run if the validator fails, at once or later", async (t) => {
  for (const [result, code, handledCount, reportedCount] of [
    [() => ({ value: "valid" }), undefined, 1, 0],
    [() => invalid, "invalid_argument", 0, 0],
    [() => assert.fail(new RpcError("not_found", "No user")), "not_found", 0, 0],
    [() => assert.fail("A bug"), "internal", 0, 1],
  ] as const) {
    for (const timed of [result, async () => result()]) {
      const { clock, check, handled, reported } = await validatingServer(t);
      const call = check("one", timed);
      await clock.advance(1);
      assert.deepEqual([call.open, call.error?.code, call.error?.handled], [false, code, code && "no"]);
      assert.deepEqual([handled, reported.length], [Array(handledCount).fill("valid"), reportedCount]);
    }
  }
});

test("a call that is cancelled during validation keeps its slot until the validator settles, or for a grace period", async (t) => {
  const { clock, server, check, handled, reported, sleep } = await validatingServer(t);
  const outage = new Error("The database is down");
  const results = [
    () => sleep(100).then(() => ({ value: 1 })),
    () => sleep(100).then(() => Promise.reject(cancelled)),
    () => sleep(100).then(() => Promise.reject(outage)),
    never,
  ];
  for (const result of results) check("one", result).handler?.onCancel(cancelled);
  const inFlight = [];
  for (const ms of [99, 1, 399, 1]) inFlight.push(await clock.advance(ms).then(() => server.stats().inFlight));
  assert.deepEqual([inFlight, handled, reported], [[4, 1, 1, 0], [], [outage]]);
});

test("a stream of valid items ends with its input, and leaves no timer if it is cancelled between items", async (t) => {
  const { clock, check, handled } = await validatingServer(t);
  const [ended, left] = [check("many"), check("many")];
  for (const call of [ended, left]) call.handler?.onItem(async () => ({ value: "item" }), 1);
  await clock.advance(1);
  ended.handler?.onInputEnd();
  left.handler?.onCancel(cancelled);
  await clock.advance(1);
  assert.deepEqual([ended.ended, handled, clock.waitingCount], ["reply", ["item", "item", "cancelled"], 0]);
});

test("an invalid item ends its stream, whose handler has run", async (t) => {
  const { clock, check, handled } = await validatingServer(t);
  const call = check("many");
  for (const result of [{ value: "first" }, invalid, { value: "third" }]) call.handler?.onItem(async () => result, 1);
  await clock.advance(1);
  assert.deepEqual(
    [handled, call.error?.code, call.error?.handled],
    [["first", "invalid_argument"], "invalid_argument", "yes"],
  );
});

test("a request that cannot be decoded fails its call, which no handler has seen", async (t) => {
  const { server, call } = await scriptedServer(t);
  const { error } = call("unary", never, {
    decodeRequest: () => assert.fail(new RpcError("invalid_argument", "Short")),
  });
  assert.deepEqual([error?.code, error?.handled, server.stats().inFlight], ["invalid_argument", "no", 0]);
});

test("a streaming handler that returns no iterable fails its call, but a one-way handler may return an error", async (t) => {
  const { server, call, reported } = await scriptedServer(t);
  const ends = [call("stream", () => 7), call("oneway", () => new Error("Ignored"))].map(({ ended }) => ended);
  assert.deepEqual([ends, reported.length, server.stats().inFlight], [["fail", "end"], 1, 0]);
});

test("only streams are accepted early, and only those of a protocol and subscriptions give up their slot", async (t) => {
  const endless: Script = () => ({
    [Symbol.asyncIterator]: () => ({ next: never, return: async () => ({ done: true }) }),
  });
  const seen = [];
  for (const name of ["oneway", "upload", "stream", "subscription", "built-in"] as const) {
    const { transport, methods, call } = await scriptedServer(t);
    const accept = t.mock.fn();
    const { source } =
      name === "built-in"
        ? transport.call({ ...methods.stream }, "", { accept, builtIn: { handler: (_, context) => endless(context) } })
        : call(name, name === "oneway" ? never : endless, { accept });
    seen.push([accept.mock.callCount(), source.running]);
  }
  assert.deepEqual(seen, [
    [0, 1],
    [1, 1],
    [1, 1],
    [1, 0],
    [1, 0],
  ]);
});
