import assert from "node:assert/strict";
import { EventEmitter, on, once } from "node:events";
import { runInNewContext } from "node:vm";
import { type Context, drainSignal, memoryRegistry, type Server } from "pipit";
import { Probe } from "../support/contracts.ts";
import type { Guarantee } from "../support/suite.ts";
import { collect, deferred, failure, outcome } from "../support/outcome.ts";
import type { World } from "../support/world.ts";

/** A draining server completes all calls that end within `graceMs`. */
export const drainGuarantee: Guarantee = (it) => {
  it("running calls of every kind end with their replies while the server closes", {
    needs: ["streams"],
  }, async (world) => {
    const gate = deferred();
    const started: string[] = [];
    const server = world.server().handle(Probe, {
      async plain({ text }: { text: string }) {
        started.push("plain");
        await gate.promise;
        return { text };
      },
      async *items() {
        yield { text: "1" };
        started.push("items");
        await gate.promise;
        yield { text: "2" };
      },
    } as never);
    const client = world.client(await world.listen(server));
    const plain = client.call(Probe.methods.plain, { text: "a" });
    const items = collect(client.call(Probe.methods.items, { text: "" }));
    await world.until(() => started.length === 2);
    const closed = server.close({ graceMs: 5000 });
    await world.pass(20);
    gate.resolve();
    assert.deepEqual(await world.run(plain), { text: "a" });
    assert.deepEqual((await world.run(items)).items.length, 2);
    await world.run(closed);
    assert.equal(server.stats().state, "closed");
  });

  it("calls that are still open after graceMs fail with unavailable, and the signal of their handlers is aborted", async (world) => {
    const aborted = deferred();
    const server = world.server().handle(Probe, {
      plain(_: unknown, { signal }: Context) {
        signal.addEventListener("abort", () => aborted.resolve());
        return new Promise(() => undefined);
      },
    } as never);
    const client = world.client(await world.listen(server));
    const end = failure(client.call(Probe.methods.plain, { text: "" }));
    await world.until(() => server.stats().inFlight === 1);
    await world.run(server.close({ graceMs: 20 }));
    const error = await world.run(end);
    assert.deepEqual([error.code, error.handled], ["unavailable", "maybe"]);
    await world.run(aborted.promise);
  });

  it("a handler learns that the server drains, and still replies", async (world) => {
    const server = world.server().handle(Probe, {
      async plain(_: unknown, context: Context) {
        await once(drainSignal(context), "abort");
        return { text: `draining: ${drainSignal(context).aborted}, cancelled: ${context.signal.aborted}` };
      },
    } as never);
    const call = world.client(await world.listen(server)).call(Probe.methods.plain, { text: "" });
    await world.until(() => server.stats().inFlight === 1);
    const closed = server.close({ graceMs: 600_000 });
    assert.deepEqual(await world.run(call), { text: "draining: true, cancelled: false" });
    await world.run(closed);
  });

  it("the drain signal gives unavailable although its AbortError is from another realm, as under Jest", async (world) => {
    const errors: unknown[] = [];
    const server = world.server({ onError: (error) => errors.push(error) }).handle(Probe, {
      async plain(_: unknown, context: Context) {
        const signal = drainSignal(context);
        await once(signal, "abort");
        const cause: unknown = signal.reason;
        throw Object.assign(runInNewContext("new Error()") as Error, { name: "AbortError", cause });
      },
    } as never);
    const call = failure(world.client(await world.listen(server)).call(Probe.methods.plain, { text: "" }));
    await world.until(() => server.stats().inFlight === 1);
    const closed = server.close({ graceMs: 600_000 });
    assert.deepEqual([(await world.run(call)).code, errors], ["unavailable", []]);
    await world.run(closed);
  });

  it("an endless stream ends by its drain signal, when its caller leaves or the server drains", {
    needs: ["streams"],
  }, async (world) => {
    const errors: unknown[] = [];
    const source = new EventEmitter();
    const server = world.server({ onError: (error) => errors.push(error) }).handle(Probe, {
      async *items(_: unknown, context: Context) {
        const events = on(source, "item", { signal: drainSignal(context) });
        yield { text: "first" };
        yield* events;
      },
    } as never);
    const { items } = world.client(await world.listen(server)).service(Probe);
    const [leaving, staying] = [items({ text: "" }), items({ text: "" })];
    await world.run(Promise.all([leaving.next(), staying.next()]));
    await world.run(Promise.resolve(leaving.return?.()));
    await world.until(() => source.listenerCount("item") === 1);
    const closed = server.close({ graceMs: 600_000 });
    const error = await world.run(failure(staying.next()));
    assert.deepEqual([error.code, error.serverMessage, errors], ["unavailable", "The server is shutting down", []]);
    await world.run(closed);
  });

  it("a caller that still sends gets its reply, although the server closes without reading the rest", {
    needs: ["streams"],
  }, async (world) => {
    const answered = deferred();
    // Long enough that its end is still in the kernel's buffers when the server closes.
    const text = "enough ".repeat(500_000);
    const server = world.server().handle(Probe, {
      async sum(requests: AsyncIterable<{ text: string }>) {
        for await (const _ of requests) break;
        answered.resolve();
        return { text };
      },
    } as never);
    const client = world.client(await world.listen(server));
    function* endless(): Generator<{ text: string }> {
      for (;;) yield { text: "x".repeat(30_000) };
    }
    const call = client.call(Probe.methods.sum, endless());
    await world.run(answered.promise);
    const closed = server.close({ graceMs: 10_000 });
    assert.equal((await world.run(call)).text.length, text.length);
    await world.run(closed);
  });

  it("a one-way call that has settled runs, although its server was closing when it came", {
    needs: ["streams"],
  }, async (world) => {
    const ran = new Set<string>();
    const start = async (port?: number) => {
      const server = world.server().handle(Probe, {
        note: ({ text }: { text: string }) => void ran.add(text),
        plain: (request: object) => request,
      } as never);
      return { server, address: await world.listen(server, port) };
    };
    const fleet = [await start(), await start()];
    const client = world.client(fleet.map(({ address }) => address));
    const settled: string[] = [];
    for (let round = 0; round < 20; round++) {
      // Also a server that had no one-way call yet, and so has not bound the method.
      const { server, address } = fleet[round % 2] as (typeof fleet)[number];
      const notes = Array.from({ length: 40 }, async (_, index) => {
        await new Promise<void>((resolve) => world.clock.after(index / 10, resolve));
        const text = `${round}/${index}`;
        if (!("error" in (await outcome(client.call(Probe.methods.note, { text }))))) settled.push(text);
      });
      const closed = server.close();
      await world.run(Promise.all([...notes, closed]));
      fleet[round % 2] = await start(Number(address.split(":").at(-1)));
    }
    await world.until(() => settled.every((text) => ran.has(text)));
    assert.ok(settled.length > 700, `${settled.length} of 800 settled`);
  });

  it("a rolling restart fails no call, even of methods that may not be retried", {
    needs: ["streams"],
  }, async (world) => {
    const registry = memoryRegistry();
    // Calls go on while a server waits for idle HTTP/1.1 connections, and each costs more through a gateway.
    const workMs = world.hasGateways ? 50 : 2;
    const work = (): Promise<void> => new Promise((resolve) => void world.clock.after(workMs, resolve));
    const start = async (): Promise<ReturnType<typeof world.server>> => {
      const server = world.server({ registry }).handle(Probe, {
        plain: async (request: object) => (await work(), request),
        async *items({ text }: { text: string }) {
          yield { text };
          await work();
          yield { text };
        },
        async sum(requests: AsyncIterable<{ text: string }>) {
          let sum = "";
          for await (const { text } of requests) sum += text;
          await work();
          return { text: sum };
        },
      } as never);
      await world.listen(server);
      return server;
    };
    let fleet = [await start(), await start(), await start()];
    const client = world.client({ registry });
    await world.run(client.call(Probe.methods.plain, { text: "warm" }, { waitForReady: true }));
    const failures: string[] = [];
    const stop = new AbortController();
    let done = 0;
    const { plain, items, sum } = client.service(Probe);
    const kinds: readonly (() => Promise<object>)[] = [
      () => outcome(plain({ text: "x" })),
      () => collect(items({ text: "x" })),
      () => outcome(sum([{ text: "x" }, { text: "y" }])),
    ];
    async function load(call: () => Promise<{ readonly error?: Error }>): Promise<void> {
      while (!stop.signal.aborted) {
        const { error } = await call();
        if (error === undefined) done++;
        else failures.push(error.message);
      }
    }
    const workers = kinds.flatMap((call) => Array.from({ length: 5 }, () => load(call)));
    const someCalls = async (): Promise<void> => {
      const enough = done + 32;
      await world.until(() => done >= enough || failures.length > 0);
    };
    for (let index = 0; index < 3; index++) {
      await someCalls();
      const fresh = await start();
      await world.run((fleet[index] as typeof fresh).close({ graceMs: 10_000 }));
      fleet = fleet.with(index, fresh);
    }
    await someCalls();
    stop.abort();
    await world.run(Promise.all(workers));
    assert.deepEqual(failures, []);
  });

  it("a closing server first appears as draining in the registry, and is removed when it has closed", async (world) => {
    const registry = memoryRegistry();
    const gate = deferred();
    const started = deferred();
    const server = world
      .server({ registry, id: "one" })
      .handle(Probe, { plain: () => (started.resolve(), gate.promise.then(() => ({ text: "" }))) } as never);
    await world.listen(server);
    const client = world.client({ registry });
    const call = client.call(Probe.methods.plain, { text: "" }, { waitForReady: true });
    await world.run(started.promise);
    const closed = server.close({ graceMs: 10_000 });
    await world.pass(5);
    const states = (await registry.list(Probe.name)).instances.map(({ id, state }) => `${id} ${state}`);
    assert.deepEqual(states, ["one draining"]);
    gate.resolve();
    await world.run(call);
    await world.run(closed);
    assert.deepEqual((await registry.list(Probe.name)).instances, []);
  });

  it("closing twice, and disposing while draining, wait for the same close", async (world) => {
    const server = world.server().handle(Probe, { plain: () => ({ text: "" }) } as never);
    await world.listen(server);
    const ends = Promise.all([
      server.drain(),
      server.close(),
      server.close({ graceMs: 0 }),
      server[Symbol.asyncDispose](),
    ]);
    await world.run(ends);
    assert.equal(server.stats().state, "closed");
    await assert.rejects(world.listen(server), /Cannot listen: the server is closed/);
  });

  it("a server whose clients have closed closes as soon as the last bytes have arrived", async (world) => {
    const server = world.server().handle(Probe, {
      plain: ({ text }: { text: string }) => ({ text }),
      safe: () => new Promise(() => undefined),
    } as never);
    const address = await world.listen(server);
    const served = world.client(address);
    const waiting = world.client(address);
    await world.run(served.call(Probe.methods.plain, { text: "x" }));
    const end = failure(waiting.call(Probe.methods.safe, { text: "x" }));
    await world.until(() => server.stats().inFlight === 1);
    const startMs = world.clock.now();
    await world.run(Promise.all([served.close(), waiting.close({ graceMs: 0 })]));
    await world.run(server.close());
    const tookMs = world.clock.now() - startMs;
    assert.equal((await world.run(end)).code, "cancelled");
    // In real time, other work on the machine counts too.
    if (world.isVirtual) assert.ok(tookMs <= 10, `${tookMs} ms`);
  });

  it("a call settles if the server closes while the client connects", {
    needs: ["connections", "go-away"],
  }, async (world) => {
    for (let delay = 0; delay < 6; delay++) {
      const server = world.server().handle(Probe, { plain: ({ text }: { text: string }) => ({ text }) } as never);
      const client = world.client(await world.listen(server));
      const end = outcome(client.call(Probe.methods.plain, { text: "x" }));
      await world.pass(delay / 2);
      await world.run(server.close({ graceMs: 10_000 }));
      const settled = await world.run(end);
      if ("error" in settled) assert.deepEqual([settled.error.code, settled.error.handled], ["unavailable", "no"]);
      await world.run(client.close({ graceMs: 0 }));
    }
  });

  it("a closing server waits for a once handler whose caller has disconnected", { needs: ["once"] }, async (world) => {
    const { server, signal, finish } = await abandonOnceCall(world);
    let isClosed = false;
    void server.close({ graceMs: 600_000 }).then(() => (isClosed = true));
    await world.pass(world.isVirtual ? 5000 : 50);
    assert.deepEqual({ isClosed, isAborted: signal.aborted }, { isClosed: false, isAborted: false });
    finish();
    await world.until(() => isClosed);
  });

  it("a once handler whose caller has disconnected is cancelled after graceMs", { needs: ["once"] }, async (world) => {
    const { server, signal } = await abandonOnceCall(world);
    await world.run(server.close({ graceMs: 20 }));
    await world.until(() => signal.aborted);
  });

  it("a closing server waits for a one-way handler whose caller has disconnected", {
    needs: ["one-way"],
  }, async (world) => {
    const { server, signal, finish } = await abandonOnewayCall(world);
    let isClosed = false;
    void server.close({ graceMs: 600_000 }).then(() => (isClosed = true));
    await world.pass(world.isVirtual ? 5000 : 50);
    assert.deepEqual({ isClosed, isAborted: signal.aborted }, { isClosed: false, isAborted: false });
    finish();
    await world.until(() => isClosed);
  });

  it("a one-way handler whose caller has disconnected is cancelled after graceMs", {
    needs: ["one-way"],
  }, async (world) => {
    const { server, signal } = await abandonOnewayCall(world);
    await world.run(server.close({ graceMs: 20 }));
    await world.until(() => signal.aborted);
  });
};

/** Starts a one-way handler that runs until `finish`, and closes its client. */
async function abandonOnewayCall(world: World): Promise<{ server: Server; signal: AbortSignal; finish: () => void }> {
  const [started, done] = [deferred<AbortSignal>(), deferred()];
  const server = world.server().handle(Probe, {
    note: (_: unknown, { signal }: Context) => (started.resolve(signal), done.promise),
  } as never);
  const client = world.client(await world.listen(server));
  // The call of a fetch client waits for its handler.
  void outcome(client.call(Probe.methods.note, { text: "" }, { timeoutMs: 600_000 }));
  const signal = await world.run(started.promise);
  await world.run(client.close({ graceMs: 0 }));
  await world.pass(50);
  return { server, signal, finish: () => done.resolve() };
}

/** Starts a `once` handler that runs until `finish`, and resets its caller's connection. */
async function abandonOnceCall(world: World): Promise<{ server: Server; signal: AbortSignal; finish: () => void }> {
  const [started, reply] = [deferred<AbortSignal>(), deferred<{ text: string }>()];
  const server = world.server().handle(Probe, {
    once: (_: unknown, { signal }: Context) => (started.resolve(signal), reply.promise),
  } as never);
  const client = world.client(await world.listen(server), { retries: false });
  const lost = failure(client.call(Probe.methods.once, { text: "" }, { timeoutMs: 600_000 }));
  const signal = await world.run(started.promise);
  world.faults.reset();
  await world.run(lost);
  return { server, signal, finish: () => reply.resolve({ text: "saved" }) };
}
