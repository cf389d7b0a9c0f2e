import assert from "node:assert/strict";
import { type Context, memoryRegistry, RpcError } from "pipit";
import { Probe } from "../support/contracts.ts";
import type { Guarantee } from "../support/suite.ts";
import { isVerbose } from "../support/world.ts";
import { collect, deferred, failure, outcome } from "../support/outcome.ts";

const never = (): Promise<never> => new Promise(() => undefined);

/** Resolves with the error code of the signal's reason once it is aborted. */
function abortCode({ signal }: Context): Promise<string> {
  return new Promise((resolve) => {
    signal.addEventListener("abort", () => resolve((signal.reason as { code: string }).code));
  });
}

/** A cancel reaches the handler's signal, and all nested calls. */
export const cancellationGuarantee: Guarantee = (it) => {
  it("aborting the signal rejects the call with cancelled and the reason as cause, and reaches the handler", {
    needs: ["cancels"],
  }, async (world) => {
    const code = deferred<string>();
    const started = deferred();
    const server = world.server().handle(Probe, {
      async plain(_: unknown, context: Context) {
        started.resolve();
        code.resolve(await abortCode(context));
        return { text: "late" };
      },
    } as never);
    const client = world.client(await world.listen(server));
    const controller = new AbortController();
    const end = failure(client.call(Probe.methods.plain, { text: "" }, { signal: controller.signal }));
    await world.run(started.promise);
    const why = new Error("changed my mind");
    controller.abort(why);
    const error = await world.run(end);
    assert.deepEqual([error.code, error.cause, error.handled], ["cancelled", why, "maybe"]);
    assert.equal(await world.run(code.promise), "cancelled");
  });

  it("a call with an aborted signal is not sent", async (world) => {
    const server = world.server().handle(Probe, { plain: never } as never);
    const client = world.client(await world.listen(server));
    const error = await world.run(
      failure(client.call(Probe.methods.plain, { text: "" }, { signal: AbortSignal.abort("no") })),
    );
    assert.deepEqual([error.code, error.cause, error.attempt], ["cancelled", "no", 0]);
    assert.equal(server.stats().calls.started, 0);
  });

  it("a call that is cancelled while its own request is encoded is also cancelled at the server", {
    needs: ["cancels", "cancel messages"],
  }, async (world) => {
    const code = deferred<string>();
    const server = world.server().handle(Probe, {
      async plain(_: unknown, context: Context) {
        code.resolve(await abortCode(context));
        return { text: "late" };
      },
      safe: ({ text }: { text: string }) => ({ text }),
    } as never);
    const client = world.client(await world.listen(server));
    await world.run(client.call(Probe.methods.safe, { text: "opens the connection" }));
    const controller = new AbortController();
    const request = {
      get text(): string {
        controller.abort("no");
        return "";
      },
    };
    const call = client.call(Probe.methods.plain, request, { signal: controller.signal });
    const error = await world.run(failure(call));
    assert.deepEqual([error.code, error.cause], ["cancelled", "no"]);
    assert.equal(await world.run(code.promise), "cancelled");
    assert.equal(client.stats().inFlight, 0);
  });

  it("a call that is cancelled while its own request is encoded does not wait for an endpoint", async (world) => {
    const client = world.client({ registry: memoryRegistry() });
    await world.run(failure(client.call(Probe.methods.plain, { text: "" })));
    const controller = new AbortController();
    const request = {
      get text(): string {
        controller.abort("no");
        return "";
      },
    };
    const options = { signal: controller.signal, waitForReady: true };
    assert.equal((await world.run(failure(client.call(Probe.methods.plain, request, options)))).cause, "no");
    assert.equal(client.stats().waiting, 0);
  });

  it("leaving a loop over replies cancels the call and stops the generator", { needs: ["streams"] }, async (world) => {
    const stopped = deferred();
    const server = world.server().handle(Probe, {
      async *items(_: unknown, { signal }: Context) {
        try {
          for (let i = 0; !signal.aborted; i++) {
            yield { text: String(i) };
            await new Promise<void>((resolve) => world.clock.after(1, resolve));
          }
        } finally {
          stopped.resolve();
        }
      },
    } as never);
    const client = world.client(await world.listen(server));
    async function readTwo(): Promise<string[]> {
      const seen: string[] = [];
      for await (const { text } of client.call(Probe.methods.items, { text: "" })) {
        seen.push(text);
        if (seen.length === 2) break;
      }
      return seen;
    }
    assert.deepEqual(await world.run(readTwo()), ["0", "1"]);
    await world.run(stopped.promise);
    assert.equal(client.stats().inFlight, 0);
  });

  it("the handler of a one-way call runs on when its caller has closed, until the server does", {
    needs: ["one-way"],
  }, async (world) => {
    const [done, begun, stopped] = [deferred<boolean>(), deferred(), deferred<string>()];
    const server = world.server().handle(Probe, {
      async note({ text }: { text: string }, context: Context) {
        if (text === "long") {
          begun.resolve();
          return stopped.resolve(await abortCode(context));
        }
        await new Promise<void>((resolve) => world.clock.after(50, resolve));
        done.resolve(context.signal.aborted);
      },
    } as never);
    const address = await world.listen(server);
    for (const text of ["short", "long"]) {
      const client = world.client(address);
      await world.run(client.call(Probe.methods.note, { text }, { timeoutMs: 60_000 }));
      await world.run(client.close());
    }
    assert.equal(await world.run(done.promise), false);
    await world.run(begun.promise);
    await world.run(server.close({ graceMs: 0 }));
    assert.equal(await world.run(stopped.promise), "unavailable");
  });

  it("a cancel reaches nested calls", { needs: ["cancels"] }, async (world) => {
    const innermost = deferred<string>();
    const started = deferred();
    const back = world.server().handle(Probe, {
      async plain(_: unknown, context: Context) {
        started.resolve();
        innermost.resolve(await abortCode(context));
        return { text: "" };
      },
    } as never);
    const backClient = world.client(await world.listen(back));
    const front = world
      .server()
      .handle(Probe, { plain: () => backClient.call(Probe.methods.plain, { text: "" }) } as never);
    const client = world.client(await world.listen(front));
    const controller = new AbortController();
    const end = failure(client.call(Probe.methods.plain, { text: "" }, { signal: controller.signal }));
    await world.run(started.promise);
    controller.abort();
    assert.equal((await world.run(end)).code, "cancelled");
    assert.equal(await world.run(innermost.promise), "cancelled");
  });

  it("a cancel also reaches calls to which the context was passed explicitly", {
    needs: ["cancels"],
  }, async (world) => {
    const innermost = deferred<string>();
    const started = deferred();
    const back = world.server().handle(Probe, {
      async plain(_: unknown, context: Context) {
        started.resolve();
        innermost.resolve(await abortCode(context));
        return { text: "" };
      },
    } as never);
    const client = world.client(await world.listen(back));
    const controller = new AbortController();
    const context = {
      deadlineMs: Infinity,
      signal: controller.signal,
      traceparent: "00-1-2-03",
      criticality: 2,
      retries: { left: 3 },
    } as const;
    const end = failure(client.call(Probe.methods.plain, { text: "" }, { context }));
    await world.run(started.promise);
    assert.equal(context.retries.left, 1, "a nested call borrows half, rounded up");
    controller.abort();
    assert.equal((await world.run(end)).code, "cancelled");
    assert.equal(await world.run(innermost.promise), "cancelled");
  });

  it("an upload that an interceptor ends does not look complete to its handler", {
    needs: ["streams"],
  }, async (world) => {
    const timeout = deferred<never>();
    const loop = deferred<Awaited<ReturnType<typeof collect>>>();
    const server = world.server().use((request, next) => Promise.race([next(request), timeout.promise]));
    server.handle(Probe, {
      async sum(requests: AsyncIterable<unknown>) {
        timeout.reject(new RpcError("deadline_exceeded", "Too slow"));
        loop.resolve(await collect(requests));
        return { text: "saved" };
      },
    } as never);
    async function* chunks() {
      yield { text: "1" };
      await loop.promise;
      yield { text: "2" };
    }
    const { sum } = world.client(await world.listen(server)).service(Probe);
    assert.equal((await world.run(failure(sum(chunks())))).code, "deadline_exceeded");
    assert.equal((await world.run(loop.promise)).error?.code, "cancelled");
  });

  it("a call settles once if its cancel and its reply come at the same time", async (world) => {
    const server = world.server().handle(Probe, { plain: ({ text }: { text: string }) => ({ text }) } as never);
    const client = world.client(await world.listen(server));
    await world.run(client.call(Probe.methods.plain, { text: "warm" }));
    for (let delay = 0; delay < 8; delay++) {
      const controller = new AbortController();
      const call = outcome(client.call(Probe.methods.plain, { text: "x" }, { signal: controller.signal }));
      world.clock.after(delay / 2, () => controller.abort());
      const end = await world.run(call);
      if ("error" in end) assert.equal(end.error.code, "cancelled");
      else assert.deepEqual(end.value, { text: "x" });
    }
    assert.deepEqual(await world.run(client.call(Probe.methods.plain, { text: "after" })), { text: "after" });
    await world.until(() => client.stats().inFlight === 0 && server.stats().inFlight === 0);
  });

  it("the slots of thousands of cancelled calls can be used again", async (world) => {
    const server = world.server().handle(Probe, { plain: ({ text }: { text: string }) => ({ text }) } as never);
    const client = world.client(await world.listen(server));
    await world.run(client.call(Probe.methods.plain, { text: "warm" }));
    // Fewer rounds in virtual time, since many bytes in small pieces take many turns there.
    const fewRounds = world.hasGateways ? 2 : 5;
    const rounds = world.isVirtual || isVerbose(world) ? fewRounds : 100;
    for (let round = 0; round < rounds; round++) {
      const controller = new AbortController();
      const calls = Array.from({ length: 1000 }, () =>
        failure(client.call(Probe.methods.plain, { text: "x" }, { signal: controller.signal })),
      );
      controller.abort();
      for (const { code } of await world.run(Promise.all(calls))) assert.equal(code, "cancelled");
      // In each round, since no byte leaves before the process waits for one. After all rounds, this call would stand behind 100,000 others.
      assert.deepEqual(await world.run(client.call(Probe.methods.plain, { text: "after" })), { text: "after" });
    }
    assert.equal(client.stats().endpoints[0]?.openCalls, 0);
  });

  it("the observer sees running and queued calls as cancelled if their caller disconnects", {
    needs: ["connections", "cancels"],
    only: "simulated network",
  }, async (world) => {
    const codes: unknown[] = [];
    const server = world.server({
      maxConcurrentCalls: 1,
      observer: { serverCall: () => ({ onEnd: (_, code) => void codes.push(code) }) },
    });
    const client = world.client(await world.listen(server.handle(Probe, { plain: never } as never)));
    const calls = ["running", "queued"].map((text) => failure(client.call(Probe.methods.plain, { text })));
    await world.until(() => server.stats().queued === 1);
    world.faults.reset();
    await world.run(Promise.all(calls));
    await world.until(() => codes.length === 2);
    assert.deepEqual(codes, ["cancelled", "cancelled"]);
  });
};
