import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { type CallContext, type Context, currentContext, Metadata, RpcError } from "@pipit/core";
import { cancelled, never, type Script, scriptedServer } from "../../test/support/scripted-server.ts";
import { afterCall } from "../after-call.ts";

test("a context describes the request as its transport has received it", async (t) => {
  const { start } = await scriptedServer(t);
  const given = {
    protocol: "grpc",
    wireName: "A/B",
    userAgent: "curl",
    authority: "shop",
    attempt: 2,
    idempotencyKey: "k",
    tag: "canary",
    criticality: 2,
    traceparent: "00-1",
  } as const;
  const metadata = new Metadata({ tracestate: "a=1" });
  const context = start("unary", { ...given, metadata }).context();
  for (const [name, value] of Object.entries({ ...given, tracestate: "a=1", hasMetadata: true }))
    assert.equal(Reflect.get(context, name), value, name);
  assert.equal(start("unary", { metadata }).context().tracestate, undefined);
  const bare = start("unary").context();
  assert.deepEqual([Reflect.get(bare, "hasMetadata"), bare.remainingMs()], [false, Number.POSITIVE_INFINITY]);
  assert.match(inspect(bare), /user: undefined/);
});

test("a peer is secure if its connection is encrypted or stays on this machine", async (t) => {
  const { start } = await scriptedServer(t);
  const isSecure = (secure: boolean, local: boolean) =>
    start("unary", { peer: { address: "", secure, local } }).context().peer.secure;
  assert.deepEqual([isSecure(true, false), isSecure(false, true), isSecure(false, false)], [true, true, false]);
});

test("context.error rejects a name that the method does not declare", async (t) => {
  const { error } = (await scriptedServer(t)).start("unary").context();
  assert.throws(
    () => error("toString" as never, 1 as never),
    /"toString" is not declared by server.Scripts.unary, which has none/,
  );
});

test("a function given to afterCall sees its call's request, but has its own signal and retry budget until it ends", async (t) => {
  const { clock, start } = await scriptedServer(t);
  currentContext(); // Turns tracking on, as a client would.
  const call = start("unary", { retriesLent: 0 });
  const seen: unknown[] = [];
  let own: (Context & CallContext) | undefined;
  afterCall(call.context(), ({ signal }) => {
    own = currentContext() as Context & CallContext;
    seen.push(own.signal === signal, own.retries.left > 0, own.ended);
  });
  call.finish();
  await clock.advance(1);
  assert.deepEqual([...seen, own?.ended, clock.waitingCount], [true, true, false, true, 0]);
  for (const name of ["metadata", "peer", "method"] as const) assert.equal(own?.[name], call.context()[name]);
});

test("every answer returns the unused retry budget, which the handler then no longer has", async (t) => {
  const { call } = await scriptedServer(t);
  const spend =
    (then: () => unknown): Script =>
    (context) => (context.retries.left--, then());
  const contexts: Context[] = [];
  const calls = [
    call("unary", (context) => contexts.push(context), { retriesLent: 3 }),
    call(
      "unary",
      spend(() => ""),
      { retriesLent: 3 },
    ),
    call(
      "stream",
      spend(() => []),
      { retriesLent: 3 },
    ),
    call(
      "unary",
      spend(() => assert.fail(cancelled)),
      { retriesLent: 3 },
    ),
  ];
  assert.deepEqual([calls.map(({ retriesLeft }) => retriesLeft), contexts[0]?.retries.left], [[3, 2, 2, 2], 0]);
});

test("a cancellation less than 10 ms before the deadline counts as the deadline", async (t) => {
  const { start } = await scriptedServer(t);
  const codes = [9, 10].map((deadlineMs) => {
    const { incoming } = start("unary", { deadlineMs });
    incoming.handler?.onCancel(cancelled);
    return incoming.error?.code;
  });
  assert.deepEqual(codes, ["deadline_exceeded", "cancelled"]);
});

test("a cancelled call cancels the nested calls that are open, and has ended once its handler has", async (t) => {
  const { clock, start } = await scriptedServer(t);
  const call = start("unary");
  const context = call.context() as CallContext;
  const [open, ended] = [{ onParentCancelled: t.mock.fn() }, { onParentCancelled: t.mock.fn() }];
  for (const dependent of [open, ended]) context.addDependent?.(dependent);
  context.removeDependent?.(ended);
  call.incoming.handler?.onCancel(cancelled);
  const whileRunning = context.ended;
  call.finish();
  await clock.advance(1);
  assert.deepEqual(
    [open, ended].map(({ onParentCancelled }) => onParentCancelled.mock.callCount()),
    [1, 0],
  );
  assert.deepEqual([whileRunning, context.ended], [false, true]);
});

test("a handler that reads its requests asks the transport for them, and returns their flow control credit", async (t) => {
  const { clock, call } = await scriptedServer(t);
  const events: unknown[] = [];
  const upload = call("upload", never, {
    demand: () => void events.push("demand"),
    release: (bytes) => void events.push(bytes),
  });
  upload.handler?.onItem("item", 7);
  await clock.advance(1);
  assert.deepEqual([events, upload.replied], [["demand", 7], { value: "item", done: false }]);
});

test("an interceptor cannot start the handler of a once call whose key it has released", async (t) => {
  const { clock, server, start } = await scriptedServer(t);
  let resume = (): Promise<unknown> => never();
  server.use((request, next) => ((resume = () => next(request)), Promise.reject(cancelled)));
  const call = start("once", { idempotencyKey: "k" });
  await clock.advance(1);
  t.mock.method(process, "emitWarning", () => {});
  await assert.rejects(resume(), /called next after its answer/);
  assert.equal(call.hasStarted(), false);
});

test("a hook that hangs keeps the slot of a cancelled call for a grace period, and one that settles leaves no timer", async (t) => {
  for (const [hookMs, freedAtMs] of [
    [100, 100],
    [1000, 500],
  ] as const) {
    const identify = (): Promise<string> => rig.sleep(hookMs).then(() => "ada");
    const rig = await scriptedServer(t, { identify, limits: { handshakeTimeoutMs: 500 } });
    const { incoming, hasStarted } = rig.start("unary");
    incoming.handler?.onCancel(cancelled);
    await rig.clock.advance(freedAtMs - 1);
    const before = incoming.source.running;
    await rig.clock.advance(1);
    assert.deepEqual([before, incoming.source.running], [1, 0]);
    await rig.clock.advance(hookMs - freedAtMs);
    assert.deepEqual([rig.clock.waitingCount, incoming.source.running, hasStarted()], [0, 0, false]);
    assert.equal(rig.server.stats().calls.failed, 1);
  }
});

test("the stored error of a cancelled once call has no id if it only repeats the cancellation", async (t) => {
  const { clock, call, start, reported } = await scriptedServer(t);
  const nested = (code: RpcError["code"]) => new RpcError(code, "", { record: {} as never });
  const errors = [
    nested("cancelled"),
    nested("deadline_exceeded"),
    new Error("", { cause: cancelled }),
    nested("not_found"),
  ];
  const hasId = [];
  for (const [index, error] of errors.entries()) {
    const { incoming, finish } = start("once", { idempotencyKey: `${index}` });
    incoming.handler?.onCancel(cancelled);
    finish(Promise.reject(error));
    await clock.advance(1);
    hasId.push(call("once", never, { idempotencyKey: `${index}` }).error?.message.includes("error id"));
  }
  assert.deepEqual([hasId, reported.length], [[false, false, false, true], 1]);
});

test("an error with the code of a failed nested call is marked as passed on, so that callers do not retry it again", async (t) => {
  const { call } = await scriptedServer(t);
  const marks = (["unavailable", "not_found"] as const).map((code) => {
    const fail = (context: Context): never => {
      (context as CallContext).onNestedFailure?.("unavailable");
      throw new RpcError(code, "Reworded");
    };
    return call("unary", fail).error?.raisedBy;
  });
  assert.deepEqual(marks, ["nested call", undefined]);
});

test("a stream that has ended has freed its slot once, and a late cancellation changes nothing", async (t) => {
  const { clock, server, start } = await scriptedServer(t);
  for (const method of ["stream", "subscription"] as const) {
    const { incoming, finish, context } = start(method);
    finish([]);
    await clock.advance(1);
    incoming.handler?.onCancel(cancelled);
    assert.deepEqual([incoming.ended, incoming.source.running, context().signal.aborted], ["end", 0, false]);
  }
  assert.equal(server.stats().inFlight, 0);
});
