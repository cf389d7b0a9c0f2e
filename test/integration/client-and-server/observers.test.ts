// Runs in its own process: it observes every call of the process.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import {
  type ClientCallWatch,
  type Context,
  Metadata,
  observeProcess,
  type Observer,
  RpcError,
  type ServerCallWatch,
} from "pipit";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { collect, deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";
import { captureWarnings } from "../../../tooling/warnings.ts";

const trace = (span: string): string => `00-${"a".repeat(32)}-${span.repeat(16)}-01`;
const span = new AsyncLocalStorage<string>();
let runCount = 0;

holdsEverywhere((it) => {
  it("an observer's trace context reaches handlers, each attempt, and from there nested calls that nobody watches", async (world) => {
    const seen: (string | undefined)[] = [];
    const inner = world.server().handle(Probe, {
      plain: (request: object, { traceparent }: Context) => (seen.push(traceparent), request),
    } as never);
    const next = world.client(await world.listen(inner));
    const outer = world.server().handle(Probe, {
      async safe(request: { text: string }, { traceparent, attempt, metadata }: Context) {
        const names = Array.from(metadata, ([name]) => name).sort();
        seen.push(`${traceparent} ${names.join()} ${metadata.text("tracestate")} ${metadata.text("mine")}`);
        if (attempt === 1) throw new RpcError("unavailable", "again");
        return next.call(Probe.methods.plain, request);
      },
    } as never);
    const watch = {
      traceparent: trace("1"),
      metadata: { baggage: `large=${"x".repeat(5000)}`, tracestate: "a=b", mine: "not this" },
    };
    const client = world.client(await world.listen(outer), { observer: { clientCall: () => watch } });
    await world.run(client.call(Probe.methods.safe, { text: "" }, { metadata: { mine: "this" } }));
    const arrived = `${trace("1")} mine,tracestate a=b this`;
    assert.deepEqual(seen, [arrived, arrived, trace("1")]);
  });

  it("a trace context in the metadata is that of the call, unless an observer gives one", async (world) => {
    const seen: (string | undefined)[] = [];
    const server = world.server().handle(Probe, {
      plain: (request: object, { traceparent }: Context) => (seen.push(traceparent), request),
    } as never);
    const target = await world.listen(server);
    for (const observer of [undefined, { clientCall: () => ({ traceparent: trace("2") }) }]) {
      const options = { metadata: { traceparent: trace("1") } };
      await world.run(world.client(target, { observer }).call(Probe.methods.plain, { text: "" }, options));
    }
    assert.deepEqual(seen, [trace("1"), trace("2")]);
  });

  it("the end of a call tells its endpoint, attempts and error to the watch that its start got", async (world) => {
    const log: unknown[] = [];
    const observer: Observer = {
      clientCall({ method, endpoint, attempt }) {
        log.push([method.name, endpoint, attempt]);
        return {
          onEnd: ({ endpoint: last, attempt: count, record }, error) =>
            void log.push([method.name, last, count, record.attempts.map(({ code = "ok" }) => code), error?.code]),
        };
      },
    };
    const server = world.server().handle(Probe, {
      plain: (request: object) => request,
      async *items() {
        yield { text: "" };
      },
      safe(_: object, { attempt }: Context) {
        if (attempt === 1) throw new RpcError("unavailable", "again");
        throw new RpcError("not_found", "no");
      },
    } as never);
    const address = await world.listen(server);
    const client = world.client(address, { observer });
    await world.run(client.call(Probe.methods.plain, { text: "" }));
    await world.run(collect(client.call(Probe.methods.items, { text: "" })));
    await world.run(failure(client.call(Probe.methods.safe, { text: "" })));
    await world.run(failure(client.call(Probe.methods.plain, { text: "" }, { signal: AbortSignal.abort() })));
    assert.deepEqual(log, [
      ["plain", undefined, 0],
      ["plain", address, 1, ["ok"], undefined],
      ["items", undefined, 0],
      ["items", address, 1, ["ok"], undefined],
      ["safe", undefined, 0],
      ["safe", address, 2, ["unavailable", "not_found"], "not_found"],
      ["plain", undefined, 0],
      ["plain", undefined, 0, [], "cancelled"],
    ]);
  });

  it("a call that an interceptor refuses has failed, and one that it answers was none", async (world) => {
    const log: string[] = [];
    const observer: Observer = {
      clientCall: ({ method }) => ({
        onEnd: ({ attempt }, error) => void log.push(`${span.getStore()}: ${method.name} ${attempt} ${error?.code}`),
      }),
    };
    const client = world.client("127.0.0.1:1", { observer }).use(async ({ method }) => {
      if (method.name === "plain") throw new RpcError("unauthenticated", "No token");
      if (method.name === "items") throw new TypeError("A bug");
      return { streaming: false, message: { text: "cached" }, metadata: new Metadata(), trailers: new Metadata() };
    });
    await span.run("ann", async () => {
      await world.run(failure(client.call(Probe.methods.plain, { text: "" })));
      await assert.rejects(world.run(client.call(Probe.methods.items, { text: "" }).next()), TypeError);
      await world.run(client.call(Probe.methods.safe, { text: "" }));
    });
    assert.deepEqual(log, ["ann: plain 0 unauthenticated", "ann: items 0 internal"]);
  });

  it("a hedged call is one call, which ends once, with both attempts, whichever is answered first", async (world) => {
    const ends: string[] = [];
    const observer: Observer = {
      clientCall: () => ({
        onEnd({ attempt, record }) {
          ends.push(`${attempt}: ${record.attempts.map(({ reason, code = "ok" }) => `${reason} ${code}`).join()}`);
        },
      }),
    };
    const handler = async (request: { text: string }, { attempt }: Context): Promise<object> => {
      const takesMs = `${attempt}` === request.text ? 1000 : 100;
      if (takesMs === 1000 || attempt === 1) {
        await new Promise<void>((resolve) => world.clock.after(world.span(takesMs), resolve));
      }
      return request;
    };
    const servers = [1, 2].map(() => world.server().handle(Probe, { safe: handler } as never));
    const target = [await world.listen(servers[0] as never), await world.listen(servers[1] as never)];
    const client = world.client(target, { observer, hedge: { initialDelayMs: 5 } });
    await world.run(client.call(Probe.methods.safe, { text: "1" }));
    await world.run(client.call(Probe.methods.safe, { text: "2" }));
    assert.deepEqual(ends, ["2: peakEwma cancelled,hedge ok", "2: peakEwma ok,hedge cancelled"]);
  });

  it("a cancelled call ends for its observer at the server, though its handler never does", async (world) => {
    const ended = deferred<string | undefined>();
    const observer: Observer = { serverCall: () => ({ onEnd: (_, code) => ended.resolve(code) }) };
    const caller = new AbortController();
    const server = world.server({ observer }).handle(Probe, {
      plain: () => (caller.abort(), new Promise(() => undefined)),
    } as never);
    const client = world.client(await world.listen(server));
    const failed = await world.run(failure(client.call(Probe.methods.plain, { text: "" }, { signal: caller.signal })));
    assert.equal(failed.code, "cancelled");
    assert.equal(await world.run(ended.promise), "cancelled");
  });

  it("a call whose client is gone was cancelled, and one that a closing server stops has failed", async (world) => {
    const codes: (string | undefined)[] = [];
    const [begun, ended] = [deferred(), deferred()];
    const observer: Observer = { serverCall: () => ({ onEnd: (_, code) => (codes.push(code), ended.resolve()) }) };
    const safe = (): Promise<never> => (begun.resolve(), new Promise(() => undefined));
    const server = world.server({ observer }).handle(Probe, { safe } as never);
    const target = await world.listen(server);
    const leaving = world.client(target);
    const left = failure(leaving.call(Probe.methods.safe, { text: "" }));
    await world.run(begun.promise);
    await world.run(leaving.close({ graceMs: 0 }));
    await world.run(left);
    await world.run(ended.promise);
    const stopped = failure(world.client(target, { retries: false }).call(Probe.methods.safe, { text: "" }));
    await world.until(() => server.stats().inFlight === 2);
    await world.run(server.close({ graceMs: 0 }));
    await world.run(stopped);
    assert.deepEqual(codes, ["cancelled", "unavailable"]);
  });

  it("interceptors, handlers, steps of generators and listeners run in the async context that the watch gives", async (world) => {
    const places: string[] = [];
    const note = (what: string): void => void places.push(`${what} ${span.getStore()}`);
    const aborted = deferred();
    let count = 0;
    const observer: Observer = {
      serverCall() {
        const own = `span ${++count}`;
        return { run: (fn) => span.run(own, fn) };
      },
    };
    const server = world.server({ observer, onError: () => note("onError") }).handle(Probe, {
      plain() {
        note("handler");
        throw new Error("a bug");
      },
      async *items(_: unknown, { signal }: Context) {
        signal.addEventListener("abort", () => (note("listener"), aborted.resolve()));
        note("first");
        yield { text: "" };
        note("second");
        yield { text: "" };
        await aborted.promise;
      },
    } as never);
    const client = world.client(await world.listen(server));
    await world.run(failure(client.call(Probe.methods.plain, { text: "" })));
    await world.run(
      (async () => {
        let items = 0;
        for await (const _ of client.call(Probe.methods.items, { text: "" })) if (++items === 2) break;
        await aborted.promise;
      })(),
    );
    server.use((request, next) => (note("interceptor"), span.run("of the interceptor", () => next(request))));
    await world.run(failure(client.call(Probe.methods.plain, { text: "" })));
    assert.deepEqual(places, [
      "handler span 1",
      "onError span 1",
      "first span 2",
      "second span 2",
      "listener span 2",
      "interceptor span 3",
      "handler of the interceptor",
      "onError of the interceptor",
    ]);
  });

  it("the watch of a server's call learns its end, and what its caller does not: the error of a bug", async (world) => {
    const log: string[] = [];
    const observer: Observer = {
      serverCall: ({ method: { name } }) => ({
        onError: (error, id) => void log.push(`${name} ${String(error)} ${id.length}`),
        onEnd: (_, code = "ok" as never) => void log.push(`${name} ${code}`),
      }),
    };
    const server = world.server({ observer }).handle(Probe, {
      safe: (request: object) => request,
      plain() {
        throw new TypeError("a bug");
      },
    } as never);
    const client = world.client(await world.listen(server));
    await world.run(client.call(Probe.methods.safe, { text: "" }));
    await world.run(failure(client.call(Probe.methods.plain, { text: "" })));
    assert.deepEqual(log, ["safe ok", "plain TypeError: a bug 16", "plain internal"]);
  });

  it("observers of the process see clients and servers that exist already, beside their own, until they leave", async (world) => {
    const log: string[] = [];
    const noting = (who: string): Observer => ({
      clientCall: (): ClientCallWatch => ({ onEnd: () => void log.push(`${who}: client`) }),
      serverCall: (): ServerCallWatch => ({
        run: (fn) => (log.push(`${who}: run`), fn()),
        onEnd: () => void log.push(`${who}: server`),
      }),
    });
    const server = world
      .server({ observer: noting("own") })
      .handle(Probe, { plain: (request: object) => request } as never);
    const client = world.client(await world.listen(server));
    const leave = observeProcess(noting("process"));
    try {
      await world.run(client.call(Probe.methods.plain, { text: "" }));
    } finally {
      leave();
    }
    await world.run(client.call(Probe.methods.plain, { text: "" }));
    assert.deepEqual(log, [
      "own: run",
      "process: run",
      "own: server",
      "process: server",
      "process: client",
      "own: run",
      "own: server",
    ]);
  });

  it("an observer that two have given to the process stays until both have taken it away", async (world) => {
    let seen = 0;
    const observer: Observer = { clientCall: () => void seen++ };
    const server = world.server().handle(Probe, { plain: (request: object) => request } as never);
    const client = world.client(await world.listen(server));
    const [first, second] = [observeProcess(observer), observeProcess(observer)];
    const counts: number[] = [];
    for (const leave of [() => undefined, first, first, second]) {
      leave();
      seen = 0;
      await world.run(client.call(Probe.methods.plain, { text: "" }));
      counts.push(seen);
    }
    assert.deepEqual(counts, [2, 1, 1, 0]);
  });

  it("an observer that throws disturbs no call, and each of its mistakes is one warning", async (world) => {
    const run = ++runCount;
    await using warnings = await captureWarnings();
    const fail = (what: string) => (): never => {
      throw new Error(`${what} ${run}`);
    };
    const reject = (what: string) => (): Promise<never> => Promise.reject(new Error(`${what} ${run}`));
    const asked = { clientCall: fail("client"), serverCall: fail("server") };
    const told = { clientCall: () => ({ onEnd: fail("end") }), serverCall: () => ({ onEnd: fail("end at server") }) };
    const later = {
      clientCall: () => ({ onEnd: reject("later") }),
      serverCall: () => ({ onEnd: reject("at server") }),
    };
    const promised = { clientCall: reject("promised") as never, serverCall: reject("promised at server") as never };
    for (const observer of [asked, told, later, promised]) {
      const server = world.server({ observer }).handle(Probe, { plain: (request: object) => request } as never);
      const client = world.client(await world.listen(server), { observer });
      const options = { onEnd: reject("of the call") };
      await world.run(client.call(Probe.methods.plain, { text: "" }, options));
      await world.run(client.call(Probe.methods.plain, { text: "" }, options));
    }
    const messages = await warnings.messages();
    const texts = [
      "at server",
      "client",
      "end",
      "end at server",
      "later",
      "of the call",
      "promised",
      "promised at server",
    ];
    const expected = [...texts, "server"].map((text) => `${text} ${run}`);
    // Of the options of a call, which are not observers, each is told.
    assert.equal(messages.filter((text) => text === `of the call ${run}`).length, 8);
    assert.deepEqual(
      [...new Set(messages)].filter((text) => !text.includes("An observer returned a promise")).sort(),
      expected,
    );
  });

  it("a watch whose run fails, or forgets to return something, changes no result", async (world) => {
    await using _ = await captureWarnings(/^(Before|After) the function$/);
    const runs: NonNullable<ServerCallWatch["run"]>[] = [
      () => {
        throw new Error("Before the function");
      },
      (fn) => {
        fn();
        throw new Error("After the function");
      },
      (fn) => void fn() as never,
      (async (fn: () => unknown) => fn()) as never,
      (fn) => {
        try {
          return fn();
        } catch {
          return undefined as never;
        }
      },
    ];
    for (const run of runs) {
      const server = world
        .server({ observer: { serverCall: () => ({ run }) }, onError: () => undefined })
        .handle(Probe, {
          safe: (request: object) => request,
          plain() {
            throw new RpcError("not_found", "No");
          },
          async *items() {
            yield { text: "a" };
            yield { text: "b" };
          },
        } as never);
      const client = world.client(await world.listen(server));
      assert.deepEqual(await world.run(client.call(Probe.methods.safe, { text: "a" })), { text: "a" });
      assert.equal((await world.run(failure(client.call(Probe.methods.plain, { text: "" })))).code, "not_found");
      const { items } = await world.run(collect(client.call(Probe.methods.items, { text: "" })));
      assert.equal(items.map(({ text }) => text).join(""), "ab");
    }
  });

  it("the start and end of a call on the diagnostics channels have the same object as `call`", async (world) => {
    const calls = new Map<object, string[]>();
    const names = ["client:call:start", "client:call:end", "server:call:start", "server:call:end"];
    const listen = (message: unknown, name: string | symbol): void => {
      const { call } = message as { call: object };
      calls.set(call, [...(calls.get(call) ?? []), String(name)]);
    };
    for (const name of names) subscribe(`pipit:${name}`, listen);
    try {
      const server = world.server().handle(Probe, { plain: (request: object) => request } as never);
      const client = world.client(await world.listen(server));
      const request = { text: "" };
      await world.run(
        Promise.all([client.call(Probe.methods.plain, request), client.call(Probe.methods.plain, request)]),
      );
    } finally {
      for (const name of names) unsubscribe(`pipit:${name}`, listen);
    }
    const pair = (side: string): string[] => [`pipit:${side}:call:start`, `pipit:${side}:call:end`];
    assert.deepEqual([...calls.values()], [pair("client"), pair("client"), pair("server"), pair("server")]);
  });
});
