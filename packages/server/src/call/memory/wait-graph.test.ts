import assert from "node:assert/strict";
import { test } from "node:test";
import type { Method } from "@pipit/core";
import { scriptedServer } from "../../../test/support/scripted-server.ts";
import type { ServerCall } from "../server-call.ts";
import { WaitGraph } from "./wait-graph.ts";

test("a call waits for memory if a nested call does, or if all calls that hold the callee's memory do", async (t) => {
  const { transport, methods } = await scriptedServer(t);
  const server = transport.identity;
  const { unary: a, other: b, stream: c } = methods;
  const to = (method: Method, address = "host:1") => ({ destination: { connection: { address }, method } });
  const callOf = (method: Method, dependents: object[], parent?: object) =>
    ({
      method,
      dependents,
      context: {},
      incoming: { source: { memory: { server, parent } } },
    }) as unknown as ServerCall;
  const waiting = (method: Method | undefined, parent?: object) => ({ server, method, parent });
  // The first dependent has no destination, as a pending validator.
  const caller = callOf(a, [{}, to(b)]);
  const local = callOf(a, []);
  const rows: [name: string, ServerCall, ReturnType<typeof waiting>[], running: ServerCall[], expected: boolean][] = [
    ["its callee has a waiting request", caller, [waiting(b)], [], true],
    ["another handler has", caller, [waiting(c)], [], false],
    ["a request for an unknown method waits", caller, [waiting(undefined)], [], true],
    ["its callee is in another process", callOf(a, [to(b, "remote:2")]), [waiting(b)], [], false],
    ["its local request waits", local, [waiting(b, local.context)], [], true],
    ["another call's local request waits", local, [waiting(b, caller.context)], [], false],
    ["its callee waits in turn", caller, [waiting(c)], [callOf(b, [to(c)])], true],
    ["its local callee waits in turn", local, [waiting(c)], [callOf(b, [to(c)], local.context)], true],
    ["one call of its callee works", caller, [waiting(b), waiting(c)], [callOf(b, [to(c)]), callOf(b, [])], false],
    ["its callee calls itself, and has a waiting request", caller, [waiting(b)], [callOf(b, [to(b)])], true],
    ["its callee calls itself, and has none", caller, [], [callOf(b, [to(b)])], false],
  ];
  for (const [name, call, requests, running, expected] of rows)
    assert.equal(new WaitGraph(requests, running).waitsForMemory(call), expected, name);
});
