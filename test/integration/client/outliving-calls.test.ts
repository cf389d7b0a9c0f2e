import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { type Context, detached, type PipitClient } from "pipit";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";
import type { World } from "../../../packages/conformance/test/support/world.ts";

/** A client of a server that answers at once, or after so many milliseconds. */
async function echo(world: World, delayMs = 0): Promise<PipitClient> {
  const answer = async (request: { text: string }): Promise<{ text: string }> => {
    if (delayMs > 0) await new Promise<void>((resolve) => world.clock.after(delayMs, resolve));
    return request;
  };
  return world.client(await world.listen(world.server().handle(Probe, { plain: answer } as never)));
}

holdsEverywhere((it) => {
  for (const end of ["answered", "cancelled"] as const) {
    it(`a loop that a handler has started goes on when the handler's call was ${end}`, async (world) => {
      const inner = await echo(world);
      const stepMs = world.span(50);
      const replies: string[] = [];
      const handlerEnds = deferred();
      const loop = async (): Promise<void> => {
        while (replies.length < 5) {
          await new Promise<void>((resolve) => world.clock.after(stepMs, resolve));
          replies.push((await inner.call(Probe.methods.plain, { text: "again" })).text);
        }
      };
      let looping: Promise<void> | undefined;
      const front = world.server().handle(Probe, {
        async plain(request: unknown, { signal }: Context) {
          looping ??= loop();
          if (end === "cancelled") await new Promise((resolve) => signal.addEventListener("abort", resolve));
          handlerEnds.resolve();
          return request;
        },
      } as never);
      const client = world.client(await world.listen(front));
      const first = client.call(
        Probe.methods.plain,
        { text: "" },
        { timeoutMs: stepMs * (end === "answered" ? 2 : 0.5) },
      );
      await world.run(first.catch(() => undefined));
      await world.run(handlerEnds.promise);
      await world.run(looping as unknown as Promise<void>);
      assert.deepEqual(
        replies,
        Array.from({ length: 5 }, () => "again"),
      );
    });
  }

  it("detached work serves those who wait for it, although its first caller has given up", async (world) => {
    const delayMs = world.span(100);
    const inner = await echo(world, delayMs);
    let settings: Promise<{ text: string }> | undefined;
    const front = world.server().handle(Probe, {
      plain: () => (settings ??= detached(() => inner.call(Probe.methods.plain, { text: "settings" }))),
    } as never);
    const client = world.client(await world.listen(front));
    const hasty = failure(client.call(Probe.methods.plain, { text: "" }, { timeoutMs: delayMs / 2 }));
    const patient = client.call(Probe.methods.plain, { text: "" });
    assert.equal((await world.run(hasty)).code, "deadline_exceeded");
    assert.deepEqual(await world.run(patient), { text: "settings" });
  });

  it("a store that a handler enters is not there for later calls, nor for those that waited for its place", async (world) => {
    const user = new AsyncLocalStorage<string>();
    const seen: unknown[] = [];
    const enter = async ({ text }: { text: string }): Promise<{ text: string }> => {
      seen.push(user.getStore());
      user.enterWith(text);
      await new Promise<void>((resolve) => world.clock.after(1, resolve));
      assert.equal(user.getStore(), text);
      return { text };
    };
    const server = world.server({ maxConcurrentCalls: 1 }).handle(Probe, { plain: enter } as never);
    const client = world.client(await world.listen(server));
    const call = (text: string): Promise<unknown> => client.call(Probe.methods.plain, { text });
    await world.run(Promise.all(["alice", "bob", "carol"].map(call)));
    await world.run(call("dave"));
    assert.deepEqual(seen, [undefined, undefined, undefined, undefined]);
  });
});
