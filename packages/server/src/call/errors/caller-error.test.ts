// packages/conformance/test/guarantees/9-unexpected-errors.ts has the rules that depend on the protocol.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { channel, type Context, RpcError } from "@pipit/core";
import { until } from "../../../../../tooling/until.ts";
import { cancelled, scriptedServer } from "../../../test/support/scripted-server.ts";

const outage = new Error("Cannot return the reserved stock");
const fault = new RpcError("internal", "Not returned", { cause: outage });

/** What a handler does after its call was cancelled, and what `onError` then gets. */
const cases: Record<string, [act: (signal: AbortSignal) => unknown, reported: unknown[]]> = {
  "another error": [() => Promise.reject(outage), [outage]],
  "a wrapped error": [() => Promise.reject(RpcError.from(outage)), [outage]],
  "a fault with a cause": [() => Promise.reject(fault), [fault]],
  "the signal's reason": [(signal) => signal.throwIfAborted(), []],
  "an AbortError": [(signal) => once(new EventTarget(), "never", { signal }), []],
  "an error that an abort has caused": [
    () => Promise.reject(new Error("Query failed", { cause: AbortSignal.abort().reason })),
    [],
  ],
  "a send to a closed channel": [(signal) => channel<number>({ signal }).send(1), []],
};

for (const [name, [act, expected]] of Object.entries(cases)) {
  test(`after a cancellation, ${name} is ${expected.length > 0 ? "" : "not "}reported`, async (t) => {
    async function unary({ signal }: Context): Promise<void> {
      await once(signal, "abort");
      await act(signal);
      assert.fail("Nothing was thrown");
    }
    async function* stream(context: Context): AsyncGenerator {
      yield await unary(context);
    }
    for (const [method, script] of [
      ["unary", unary],
      ["stream", stream],
    ] as const) {
      const { call, server, reported } = await scriptedServer(t);
      call(method, script).handler?.onCancel(cancelled);
      await until(() => server.stats().inFlight === 0);
      assert.deepEqual(reported, expected, method);
    }
  });
}

test("the text that RpcError.from has taken is only reported if its code is that of a fault", async (t) => {
  const { call, reported } = await scriptedServer(t);
  const reworded = RpcError.with(RpcError.from(outage), "Try later", {});
  const seen = [
    RpcError.from(outage),
    RpcError.from(outage, "unavailable"),
    RpcError.with(RpcError.from(outage), outage.message, {}),
    reworded,
    RpcError.from(new Error("Bad date"), "invalid_argument"),
  ].map((thrown) => {
    const { error } = call("unary", () => assert.fail(thrown));
    return `${error?.code}: ${error?.message.replace(/, error id \w+$/, "")}`;
  });
  assert.deepEqual(seen, [
    "internal: The handler failed",
    "unavailable: The handler failed",
    "internal: The handler failed",
    "internal: Try later",
    "invalid_argument: Bad date",
  ]);
  assert.deepEqual(reported, [outage, outage, outage, reworded]);
});
