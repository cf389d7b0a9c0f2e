import assert from "node:assert/strict";
import { type Context, currentContext, type RpcError, type Server } from "pipit";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";

holdsEverywhere((it) => {
  it("trace, criticality, deadline, retries and cancel reach a call nested three deep, without code in the handlers", async (world) => {
    const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    const retriesLeft: number[] = [];
    const [waits, cancelled] = [deferred(), deferred<string>()];
    const third = world.server().handle(Probe, {
      plain({ text }: { text: string }, context: Context) {
        retriesLeft.push(context.retries.left);
        assert.deepEqual([context.traceparent, context.criticality], [traceparent, 0]);
        assert.ok(context.remainingMs() <= 3000);
        if (text !== "wait") return { text: "3" };
        context.signal.addEventListener("abort", () => cancelled.resolve((context.signal.reason as RpcError).code));
        waits.resolve();
        return new Promise(() => undefined);
      },
    } as never);
    const passingOn = async (server: Server): Promise<Server> => {
      const client = world.client(await world.listen(server));
      const plain = async (request: { text: string }, context: Context): Promise<unknown> => {
        retriesLeft.push(context.retries.left);
        await Promise.resolve();
        return client.call(Probe.methods.plain, request);
      };
      return world.server().handle(Probe, { plain } as never);
    };
    const client = world.client(await world.listen(await passingOn(await passingOn(third))));
    const caller = new AbortController();
    const context = {
      deadlineMs: world.clock.now() + 3000,
      signal: caller.signal,
      traceparent,
      criticality: 0,
      retries: { left: 100 },
    } as const;
    assert.deepEqual(await world.run(client.call(Probe.methods.plain, { text: "" }, { context })), { text: "3" });
    assert.deepEqual(retriesLeft, [25, 6, 1], "a call takes half, and lends half of that to the server");
    assert.equal(context.retries.left, 100, "what nobody used came back");
    assert.equal(currentContext(), undefined);
    const end = failure(client.call(Probe.methods.plain, { text: "wait" }, { context }));
    await world.run(waits.promise);
    caller.abort();
    assert.equal((await world.run(end)).code, "cancelled");
    assert.equal(await world.run(cancelled.promise), "cancelled");
  });

  it("calls that run at the same time keep their own contexts", async (world) => {
    const server = world.server().handle(Probe, {
      async plain({ text }: { text: string }, context: Context) {
        for (let turn = 0; turn < 5; turn++) {
          await new Promise<void>((resolve) => world.clock.after(1, resolve));
          assert.equal(currentContext(), context);
        }
        return { text };
      },
    } as never);
    const client = world.client(await world.listen(server));
    const calls = Array.from({ length: 20 }, (_, index) => client.call(Probe.methods.plain, { text: String(index) }));
    const replies = await world.run(Promise.all(calls));
    assert.deepEqual(
      replies.map(({ text }) => Number(text)),
      Array.from({ length: 20 }, (_, index) => index),
    );
  });

  it("a connection passes on nothing of the handler that opened it to the calls of others", async (world) => {
    const echo = ({ text }: { text: string }): { text: string } => ({ text });
    const client = world.client(await world.listen(world.server().handle(Probe, { plain: echo } as never)));
    const call = (text: string): Promise<{ text: string }> => client.call(Probe.methods.plain, { text });
    const front = world.server().handle(Probe, { plain: ({ text }: { text: string }) => call(text) } as never);
    const outer = world.client(await world.listen(front));
    const timeoutMs = world.span(100);
    await world.run(outer.call(Probe.methods.plain, { text: "opens the connection" }, { timeoutMs }));
    await world.pass(timeoutMs);
    const audited = deferred<PromiseLike<unknown>>();
    const onEnd = (): void => audited.resolve(call("from onEnd"));
    await world.run(client.call(Probe.methods.plain, { text: "" }, { onEnd }));
    assert.deepEqual(await world.run(audited.promise), { text: "from onEnd" });
  });

  it("what a handler's call runs of the handler's own runs in its context, whatever event calls it", async (world) => {
    const seen: Record<string, unknown[]> = { onMetadata: [], onEnd: [], credentials: [], requests: [], leaving: [] };
    const note = (where: string): void => void seen[where]?.push(currentContext());
    const inner = world.server().handle(Probe, {
      async sum(requests: AsyncIterable<unknown>, { replyMetadata }: Context) {
        replyMetadata.set("some", "thing");
        // By now the caller waits for room.
        await new Promise<void>((resolve) => world.clock.after(20, resolve));
        let count = 0;
        for await (const _ of requests) if (++count === 10) break;
        return { text: String(count) };
      },
    } as never);
    const credentials = { metadata: () => (note("credentials"), {}), allowPlaintext: true };
    const client = world.client(await world.listen(inner), { credentials });
    function* requests(): Generator<{ text: string }> {
      try {
        for (;;) {
          note("requests");
          yield { text: "x".repeat(60_000) };
        }
      } finally {
        note("leaving");
      }
    }
    let own: unknown;
    const front = world.server().handle(Probe, {
      plain(_: unknown, context: Context) {
        own = context;
        const options = { onMetadata: () => note("onMetadata"), onEnd: () => note("onEnd") };
        return client.call(Probe.methods.sum, requests(), options);
      },
    } as never);
    const outer = world.client(await world.listen(front));
    assert.deepEqual(await world.run(outer.call(Probe.methods.plain, { text: "" })), { text: "10" });
    for (const [where, contexts] of Object.entries(seen)) {
      assert.ok(contexts.length > 0, where);
      assert.ok(
        contexts.every((context) => context === own),
        where,
      );
    }
  });
});
