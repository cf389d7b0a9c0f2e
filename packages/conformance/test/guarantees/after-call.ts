import assert from "node:assert/strict";
import { afterCall, type CallOptions, type Code, type Context, type PipitClient, RpcError } from "pipit";
import { Probe } from "../support/contracts.ts";
import { collect, deferred, outcome } from "../support/outcome.ts";
import type { Guarantee, Promised } from "../support/suite.ts";
import type { World } from "../support/world.ts";

type Name = "plain" | "once" | "note" | "items" | "sum" | "chat";

/** Methods that one test calls at the same time. */
interface Kind {
  readonly title: string;
  readonly names: readonly Name[];
  readonly needs: readonly Promised[];
}

const unaryCalls: Kind = { title: "unary calls", names: ["plain"], needs: [] };
const onceCalls: Kind = { title: "once calls", names: ["once"], needs: ["keys"] };
const oneWayCalls: Kind = { title: "one-way calls", names: ["note"], needs: ["one-way"] };
const streams: readonly Kind[] = [
  { title: "server streams", names: ["items"], needs: ["streams"] },
  { title: "client and bidirectional streams", names: ["sum", "chat"], needs: ["streams"] },
];

const message = { text: "" };

/** `afterCall` runs its function exactly once, after the handler, however the call ends. */
export const afterCallGuarantee: Guarantee = (it) => {
  for (const { title, names, needs } of [unaryCalls, onceCalls, oneWayCalls, ...streams]) {
    it(`afterCall runs once after ${title} that succeed`, { needs }, async (world) => {
      const calls = await startCalls(world, names);
      calls.gate.resolve();
      await calls.assertRanOnce(undefined);
    });

    it(`afterCall runs once after ${title} whose handler throws`, { needs }, async (world) => {
      const calls = await startCalls(world, names);
      calls.gate.reject(new Error("A bug"));
      await calls.assertRanOnce("internal");
    });

    it(`afterCall runs once after ${title} that a shutdown cancels, and close() waits`, { needs }, async (world) => {
      const calls = await startCalls(world, names);
      const closed = calls.server.close({ graceMs: 1 }).then(() => calls.ran.length);
      // A once handler that returns has succeeded, whatever became of its call.
      await calls.endHandlersAfterAbort(names.includes("once") ? "throw" : "return");
      assert.equal(await world.run(closed), 2 * names.length);
      await calls.assertRanOnce("unavailable");
    });
  }

  for (const { title, names, needs } of [unaryCalls, ...streams]) {
    it(`afterCall runs once after ${title} that are cancelled`, { needs: [...needs, "cancels"] }, async (world) => {
      const controller = new AbortController();
      const calls = await startCalls(world, names, { signal: controller.signal });
      controller.abort();
      await calls.endHandlersAfterAbort();
      await calls.assertRanOnce("cancelled");
    });

    it(`afterCall runs once after ${title} that time out`, { needs: [...needs, "deadlines"] }, async (world) => {
      const calls = await startCalls(world, names, { timeoutMs: world.span(100) });
      await calls.endHandlersAfterAbort();
      // The caller's cancellation may arrive before the server's own timer fires.
      await calls.assertRanOnce("deadline_exceeded", "cancelled");
    });

    it(`afterCall runs once after ${title} that lose their connection`, {
      needs: [...needs, "connections"],
    }, async (world) => {
      const calls = await startCalls(world, names);
      world.faults.reset();
      await calls.endHandlersAfterAbort();
      await calls.assertRanOnce("cancelled");
    });
  }

  it("afterCall gets the code of a once call's stored result", { needs: ["keys"] }, async (world) => {
    const calls = await startCalls(world, ["once"]);
    const closed = calls.server.close({ graceMs: 1 });
    await calls.endHandlersAfterAbort();
    await world.run(closed);
    await calls.assertRanOnce(undefined);
  });

  it("afterCall waits for a once handler that outlives its connection", {
    needs: ["keys", "connections"],
  }, async (world) => {
    const controller = new AbortController();
    const calls = await startCalls(world, ["once"], { signal: controller.signal });
    world.faults.reset();
    // Keeps the client from sending a duplicate, for which the interceptor would run again.
    controller.abort();
    await world.pass(20);
    assert.deepEqual(calls.ran, []);
    calls.gate.resolve();
    await calls.assertRanOnce(undefined);
  });

  it("afterCall runs once after a call that an interceptor rejects, and its error reaches onError", async (world) => {
    const errors: unknown[] = [];
    const server = world
      .server({ onError: (error) => void errors.push(error) })
      .use((request) => {
        afterCall(request, ({ code }) => Promise.reject(new Error(`Cannot audit ${code}`)));
        throw new RpcError("permission_denied", "No access");
      })
      .handle(Probe, { plain: () => message } as never);
    const client = world.client(await world.listen(server));
    await world.run(outcome(client.call(Probe.methods.plain, message)));
    await world.run(server.close({ graceMs: 1 }));
    assert.deepEqual(errors.map(String), ["Error: Cannot audit permission_denied"]);
  });
};

/** Starts a call of each method. An interceptor and the handler each use `afterCall`; the handler then awaits `gate`. */
async function startCalls(world: World, names: readonly Name[], options: CallOptions = {}) {
  const gate = deferred();
  const signals: AbortSignal[] = [];
  const ran: { readonly who: string; readonly code: Code | undefined }[] = [];

  async function work(_request: unknown, context: Context): Promise<typeof message> {
    afterCall(context, ({ code }) => ran.push({ who: `${context.method.name} handler`, code }));
    signals.push(context.signal);
    await gate.promise;
    return message;
  }
  async function* stream(request: unknown, context: Context): AsyncIterable<typeof message> {
    yield message;
    yield await work(request, context);
  }
  const server = world
    .server()
    .use((request, next) => {
      afterCall(request, async ({ code }) => {
        await new Promise<void>((resolve) => world.clock.after(5, resolve));
        ran.push({ who: `${request.method.name} interceptor`, code });
      });
      return next(request);
    })
    .handle(Probe, { plain: work, once: work, note: work, sum: work, items: stream, chat: stream } as never);
  const client = world.client(await world.listen(server), { retries: false });
  const ends = names.map((name) => call(client, name, { timeoutMs: 60_000, ...options }));
  await world.until(() => signals.length === names.length);

  return {
    server,
    gate,
    ran,
    async endHandlersAfterAbort(how: "return" | "throw" = "return"): Promise<void> {
      await world.until(() => signals.every((signal) => signal.aborted));
      await world.pass(5);
      assert.deepEqual(ran, [], "A function ran before its handler had ended");
      if (how === "throw") gate.reject(signals[0]?.reason);
      else gate.resolve();
    },
    async assertRanOnce(...codes: (Code | undefined)[]): Promise<void> {
      await world.until(() => ran.length >= 2 * names.length);
      await world.run(Promise.all(ends));
      // The shutdown is the last event that could run a function again.
      await world.run(server.close({ graceMs: 1 }));
      const expected = names.flatMap((name) => [`${name} handler`, `${name} interceptor`]);
      assert.deepEqual(ran.map(({ who }) => who).sort(), expected.sort());
      for (const { who, code } of ran) assert.ok(codes.includes(code), `The ${who} got the code ${code}`);
    },
  };
}

/** Makes a call, and resolves when it has ended in any way. */
function call(client: PipitClient, name: Name, options: CallOptions): Promise<unknown> {
  const probe = client.service(Probe);
  switch (name) {
    case "items":
      return collect(probe.items(message, options));
    case "chat":
      return collect(probe.chat([message], options));
    case "sum":
      return outcome(probe.sum([message], options));
    default:
      return outcome<unknown>(probe[name](message, options));
  }
}
