import assert from "node:assert/strict";
import { broadcast, forking } from "@pipit/client";
import { type CallEnd, type CallOptions, type Interceptor, Metadata, RpcError } from "pipit";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { collect, deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";
import type { World } from "../../../packages/conformance/test/support/world.ts";

/** Options whose `onEnd` stores its arguments. */
function watched(): { readonly ends: CallEnd[]; readonly options: CallOptions } {
  const ends: CallEnd[] = [];
  return { ends, options: { onEnd: (end) => void ends.push(end) } };
}

/** The codes of all attempts in the record of the only end, with "ok" for a success. */
function attemptsOf(ends: readonly CallEnd[]): string[] {
  assert.equal(ends.length, 1, "told once");
  return ends[0]?.record.attempts.map(({ code }) => code ?? "ok") ?? [];
}

const sendingTwice: Interceptor = async (request, next) => {
  try {
    return await next(request);
  } catch {
    return next(request);
  }
};

/** Starts a stream twice. Reads the first one to its end or error, then returns the second. */
const readingTwice: Interceptor = async (request, next) => {
  const first = await next(request);
  if (first.streaming) await collect(first.messages);
  return next(request);
};

/** Connects to a server that fails `failures` times, then answers. The trailers contain the number of the reply. */
async function connect(world: World, failures: number, interceptor: Interceptor) {
  let runs = 0;
  const run = ({ trailers }: { trailers: Metadata }): void => {
    trailers.set("run", String(++runs));
    if (runs <= failures) throw new RpcError("not_found", `run ${runs}`);
  };
  const server = world.server().handle(Probe, {
    plain(_: unknown, context: { trailers: Metadata }) {
      run(context);
      return { text: "done" };
    },
    async *items(_: unknown, context: { trailers: Metadata }) {
      yield { text: "item" };
      run(context);
    },
  } as never);
  return world.client(await world.listen(server)).use(interceptor);
}

holdsEverywhere((it) => {
  it("onEnd is called once if an interceptor sends a call twice, with both attempts in the record", async (world) => {
    const client = await connect(world, 1, sendingTwice);
    const { ends, options } = watched();
    await world.run(client.call(Probe.methods.plain, { text: "" }, options));
    assert.deepEqual(attemptsOf(ends), ["not_found", "ok"]);
    const [end] = ends;
    assert.equal(end?.error, undefined);
    assert.equal(end?.trailers?.text("run"), "2");
    const [first, second] = end?.record.attempts ?? [];
    assert.ok(first !== undefined && second !== undefined);
    assert.ok(first.startedAtMs >= 0 && second.startedAtMs >= first.startedAtMs + first.elapsedMs);
    assert.ok(end !== undefined && end.record.elapsedMs >= second.startedAtMs + second.elapsedMs);
  });

  it("onEnd is called once if an interceptor sends a call twice and both attempts fail", async (world) => {
    const client = await connect(world, 2, sendingTwice);
    const { ends, options } = watched();
    const error = await world.run(failure(client.call(Probe.methods.plain, { text: "" }, options)));
    assert.deepEqual(attemptsOf(ends), ["not_found", "not_found"]);
    assert.equal(ends[0]?.error, error);
    assert.equal(ends[0]?.trailers?.text("run"), "2");
  });

  it("onEnd is called once if an interceptor starts a stream twice, whether it succeeds or fails", async (world) => {
    for (const failures of [1, 2]) {
      const client = await connect(world, failures, readingTwice);
      const { ends, options } = watched();
      const { error } = await world.run(collect(client.call(Probe.methods.items, { text: "" }, options)));
      assert.deepEqual(attemptsOf(ends), ["not_found", failures === 1 ? "ok" : "not_found"]);
      assert.equal(ends[0]?.error, error);
      assert.equal(error?.code, failures === 1 ? undefined : "not_found");
      assert.equal(ends[0]?.trailers?.text("run"), "2");
    }
  });

  it("onEnd is called once if an interceptor answers a call itself, with the metadata of this answer", async (world) => {
    const own = new Metadata({ from: "cache" });
    const client = await connect(world, 0, ({ streaming, method }) => {
      const messages = (async function* () {
        yield { text: "cached" };
      })();
      const reply = { metadata: new Metadata(), trailers: own };
      return Promise.resolve(
        streaming || method.name === "items"
          ? { ...reply, streaming: true, messages }
          : { ...reply, streaming: false, message: { text: "cached" } },
      );
    });
    const [unary, stream] = [watched(), watched()];
    await world.run(client.call(Probe.methods.plain, { text: "" }, unary.options));
    await world.run(collect(client.call(Probe.methods.items, { text: "" }, stream.options)));
    for (const { ends } of [unary, stream]) {
      assert.deepEqual(attemptsOf(ends), []);
      const { metadata, trailers, record, error } = ends[0] as CallEnd;
      assert.deepEqual([metadata, trailers, error, record.service], [undefined, own, undefined, "laws.Probe"]);
    }
  });

  it("onEnd is called once if an interceptor refuses a call, with the same error as the caller gets", async (world) => {
    const client = await connect(world, 0, () => Promise.reject(new RpcError("permission_denied", "not you")));
    const [unary, stream] = [watched(), watched()];
    const refused = await world.run(failure(client.call(Probe.methods.plain, { text: "" }, unary.options)));
    const { error } = await world.run(collect(client.call(Probe.methods.items, { text: "" }, stream.options)));
    assert.deepEqual([attemptsOf(unary.ends), attemptsOf(stream.ends)], [[], []]);
    assert.deepEqual([unary.ends[0]?.error, stream.ends[0]?.error], [refused, error]);
    assert.deepEqual([refused.code, error?.code], ["permission_denied", "permission_denied"]);
  });

  it("the record of onEnd has no attempt that is still open when the call ends", async (world) => {
    const gate = deferred();
    const server = world.server().handle(Probe, { plain: () => gate.promise.then(() => ({ text: "late" })) } as never);
    const client = world.client(await world.listen(server)).use((request, next) => {
      void next(request);
      const message = { text: "at once" };
      return Promise.resolve({ streaming: false, message, metadata: new Metadata(), trailers: new Metadata() });
    });
    const { ends, options } = watched();
    await world.run(client.call(Probe.methods.plain, { text: "" }, options));
    assert.deepEqual(attemptsOf(ends), []);
    await world.until(() => server.stats().inFlight === 1);
    gate.resolve();
    await world.until(() => client.stats().inFlight === 0);
    assert.deepEqual(attemptsOf(ends), []);
  });

  it("leaving a stream cancels its handler although an interceptor waits for an item, and onEnd is called once", async (world) => {
    const stopped = deferred();
    const server = world.server().handle(Probe, {
      async *items(_: unknown, { signal }: { signal: AbortSignal }) {
        yield { text: "first" };
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
        stopped.resolve();
      },
    } as never);
    const client = world.client(await world.listen(server)).use(async (request, next) => {
      const reply = await next(request);
      assert.ok(reply.streaming);
      const { messages } = reply;
      async function* same(): AsyncGenerator<unknown> {
        for await (const message of messages) yield message;
      }
      return { streaming: true, messages: same(), metadata: reply.metadata, trailers: reply.trailers };
    });
    const { ends, options } = watched();
    async function readOne(): Promise<void> {
      for await (const _ of client.call(Probe.methods.items, { text: "" }, options)) break;
    }
    await world.run(readOne());
    await world.run(stopped.promise);
    assert.deepEqual(attemptsOf(ends), ["cancelled"]);
    assert.equal(ends[0]?.error, undefined);
  });

  for (const end of ["its deadline", "its end"]) {
    it(`onEnd is called at ${end} of a stream, even if its reader has stopped behind an interceptor`, async (world) => {
      const server = world.server().handle(Probe, {
        async *items(_: unknown, { signal }: { signal: AbortSignal }) {
          for (let count = 0; count < 5; count++) yield { text: String(count) };
          if (end === "its deadline") await new Promise((resolve) => signal.addEventListener("abort", resolve));
        },
      } as never);
      const client = world.client(await world.listen(server)).use(async (request, next) => {
        const reply = await next(request);
        assert.ok(reply.streaming);
        const { messages } = reply;
        async function* same(): AsyncGenerator<unknown> {
          yield* messages;
        }
        return { ...reply, messages: same() };
      });
      const { ends, options } = watched();
      const timeoutMs = world.span(100);
      const items = client.call(Probe.methods.items, { text: "" }, { ...options, timeoutMs });
      await world.run(items.next());
      await world.until(() => ends.length > 0);
      const code = end === "its deadline" ? "deadline_exceeded" : undefined;
      assert.deepEqual([attemptsOf(ends), ends[0]?.error?.code], [[code ?? "ok"], code]);
      // The items that arrived before the end can still be read; a deadline ends the loop at once.
      const rest = await world.run(collect(items));
      const texts = rest.items.map(({ text }) => text).join("");
      assert.deepEqual([texts, rest.error?.code], [code === undefined ? "1234" : "", code]);
    });
  }

  it("back-pressure passes through an interceptor, and also stops one that adds items", async (world) => {
    let asked = 0;
    let added = 0;
    const gate = deferred();
    const server = world.server().handle(Probe, {
      async *items() {
        yield { text: "one" };
        await gate.promise;
      },
    } as never);
    const client = world.client(await world.listen(server)).use(async (request, next) => {
      const reply = await next(request);
      assert.ok(reply.streaming);
      const { messages } = reply;
      async function* more(): AsyncGenerator<unknown> {
        for await (const message of messages) yield (asked++, message);
        for (;;) yield (added++, { text: "more" });
      }
      return { ...reply, messages: more() };
    });
    const { ends, options } = watched();
    const items = client.call(Probe.methods.items, { text: "" }, options);
    await world.run(items.next());
    gate.resolve();
    await world.until(() => client.stats().inFlight === 0);
    await world.pass(20);
    assert.deepEqual([asked, ends.length], [1, 0]);
    assert.ok(added <= 2, `${added} added`);
    await world.run(Promise.resolve(items.return?.()));
    await world.until(() => ends.length > 0);
    assert.deepEqual(attemptsOf(ends), ["ok"]);
  });

  it("onMetadata is called once for a call that is sent twice, by an interceptor or after a lost connection", async (world) => {
    const told: number[] = [];
    const server = world.server().handle(Probe, {
      safe(_: unknown, { replyMetadata }: { replyMetadata: Metadata }) {
        replyMetadata.set("served-by", "me");
        return { text: "done" };
      },
      async *items(_: unknown, { replyMetadata }: { replyMetadata: Metadata }) {
        replyMetadata.set("served-by", "me");
        yield { text: "item" };
      },
    } as never);
    const address = await world.listen(server);
    const counting = (): CallOptions => {
      const at = told.push(0) - 1;
      return { onMetadata: () => void (told[at] = (told[at] as number) + 1) };
    };
    const again: Interceptor = async (request, next) => {
      const first = await next(request);
      if (first.streaming) await collect(first.messages);
      return next(request);
    };
    const client = world.client(address).use(again);
    await world.run(client.call(Probe.methods.safe, { text: "" }, counting()));
    await world.run(collect(client.call(Probe.methods.items, { text: "" }, counting())));
    assert.deepEqual(told.splice(0), [1, 1]);
    let retries = 0;
    for (let bytes = 0; bytes < 300; bytes += 5) {
      const cut = world.client(address, { retry: { baseMs: 1, maxMs: 5 } });
      world.faults.resetNextAfter("received", bytes);
      await world.run(cut.call(Probe.methods.safe, { text: "" }, counting()));
      retries += cut.stats().calls.retries;
      await world.run(cut.close({ graceMs: 0 }));
    }
    assert.ok(retries > 0);
    assert.deepEqual(
      told.filter((times) => times !== 1),
      [],
    );
  });

  it("onEnd and onMetadata are called once for broadcast and forking, with all attempts in the record", async (world) => {
    const stopped = deferred();
    const serve = (name: string, answers: boolean): Promise<string> => {
      async function answer(_: unknown, context: { replyMetadata: Metadata; trailers: Metadata; signal: AbortSignal }) {
        context.replyMetadata.set("served-by", name);
        context.trailers.set("served-by", name);
        if (answers) return { text: name };
        await new Promise((resolve) => context.signal.addEventListener("abort", resolve));
        stopped.resolve();
        throw new RpcError("aborted", "stopped");
      }
      const plain = name === "b" ? () => Promise.reject(new RpcError("not_found", "not here")) : answer;
      return world.listen(world.server().handle(Probe, { plain, safe: answer } as never));
    };
    const client = world.client([await serve("a", true), await serve("b", false)]);
    for (const strategy of ["broadcast", "forking"] as const) {
      const { ends, options } = watched();
      let metadataCount = 0;
      const own = { ...options, onMetadata: () => void metadataCount++ };
      if (strategy === "broadcast")
        await world.run(broadcast(client, Probe.methods.plain, { text: "" }, { ...own, quorum: 0 }));
      else await world.run(forking(client, Probe.methods.safe, { text: "" }, own));
      const other = strategy === "broadcast" ? "not_found" : "cancelled";
      assert.deepEqual(attemptsOf(ends).sort(), ["ok", other].sort());
      assert.deepEqual([ends[0]?.error, ends[0]?.trailers?.text("served-by"), metadataCount], [undefined, "a", 1]);
    }
    await world.run(stopped.promise);
    const { ends, options } = watched();
    const error = await world.run(
      failure(broadcast(client, Probe.methods.plain, { text: "" }, { ...options, quorum: "all" })),
    );
    assert.deepEqual([attemptsOf(ends).sort(), ends[0]?.error], [["not_found", "ok"], error]);
  });
});
