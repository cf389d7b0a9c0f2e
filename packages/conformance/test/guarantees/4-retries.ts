import assert from "node:assert/strict";
import {
  type CallRecord,
  type Context,
  memoryRegistry,
  RpcError,
  type Server,
  type ServerOptions,
  service,
  string,
  struct,
  unary,
} from "pipit";
import { roundRobin } from "pipit/balancer";
import { Probe } from "../support/contracts.ts";
import type { Guarantee } from "../support/suite.ts";
import { collect, deferred, failure } from "../support/outcome.ts";
import type { World } from "../support/world.ts";

export const never = (): Promise<never> => new Promise(() => undefined);

/** Starts a server that records its calls, and answers with its name unless `handlers` replaces that. */
export async function replica(
  world: World,
  name: string,
  ran: string[],
  answer: (attempt: number, context: Context) => unknown = () => ({ text: name }),
): Promise<string> {
  const handler = (_: unknown, context: Context): unknown => {
    ran.push(`${name}${context.attempt}`);
    return answer(context.attempt, context);
  };
  const server = world.server().handle(Probe, { plain: handler, safe: handler } as never);
  return world.listen(server);
}

/** Makes a server whose method `sum` joins the texts of its requests. */
function adding(world: World, options?: ServerOptions): Server {
  return world.server(options).handle(Probe, {
    async sum(requests: AsyncIterable<{ text: string }>) {
      let text = "";
      for await (const request of requests) text += request.text;
      return { text };
    },
  } as never);
}

/** No call is sent twice, unless guarantee 4 allows it. */
export const retryGuarantee: Guarantee = (it) => {
  it("a safe call whose connection is lost is retried at another endpoint, within its deadline", {
    needs: ["deadlines"],
  }, async (world) => {
    const ran: string[] = [];
    const started = deferred();
    const a = await replica(world, "a", ran, () => (started.resolve(), never()));
    const b = await replica(world, "b", ran, () => (started.resolve(), ran.length > 1 ? { text: "b" } : never()));
    const c = await replica(world, "c", ran, () => (started.resolve(), ran.length > 1 ? { text: "c" } : never()));
    const client = world.client([a, b, c]);
    let record: CallRecord | undefined;
    const call = client.call(
      Probe.methods.safe,
      { text: "" },
      { timeoutMs: 5000, onEnd: (end) => (record = end.record) },
    );
    const end = call.then(
      ({ text }) => text,
      (error: RpcError) => error.code,
    );
    await world.run(started.promise);
    world.faults.reset();
    const text = await world.run(end);
    assert.equal(ran.length, 2);
    assert.notEqual(ran[0]?.[0], ran[1]?.[0], "the second try goes elsewhere");
    if (ran[1]?.[0] !== "a") assert.equal(`${text}2`, ran[1]);
    assert.ok(record === undefined || record.attempts.length === 2);
    await world.run(client.close({ graceMs: 0 }));
  });

  it("a call that is not safe and may have run is not sent again, and its error says so", async (world) => {
    const ran: string[] = [];
    const started = deferred();
    const addresses = [await replica(world, "a", ran, () => (started.resolve(), never()))];
    addresses.push(await replica(world, "b", ran, () => (started.resolve(), never())));
    const client = world.client(addresses);
    const end = failure(client.call(Probe.methods.plain, { text: "" }));
    await world.run(started.promise);
    world.faults.reset();
    const error = await world.run(end);
    assert.deepEqual([error.code, error.handled, error.attempt, ran.length], ["unavailable", "maybe", 1, 1]);
  });

  it("a refused call goes to other endpoints, once to each, without using the retry budget", async (world) => {
    const busy = world.server({ maxConcurrentCalls: 1, maxQueuedCalls: 0 }).handle(Probe, { plain: never } as never);
    const busyAddress = await world.listen(busy);
    const blocker = world.client(busyAddress);
    const blocked = failure(blocker.call(Probe.methods.plain, { text: "" }));
    await world.until(() => busy.stats().inFlight === 1);
    const ran: string[] = [];
    const free = await replica(world, "free", ran);
    const client = world.client([busyAddress, free], { retry: { budget: { ratio: 0, perSecond: 0 } } });
    for (let i = 0; i < 20; i++) {
      assert.deepEqual(await world.run(client.call(Probe.methods.plain, { text: "" })), { text: "free" });
    }
    assert.ok(busy.stats().calls.refused >= 1);
    assert.equal(client.stats().calls.retries, 0);
    const alone = world.client(busyAddress, { retry: { budget: { ratio: 0, perSecond: 0 } } });
    const error = await world.run(failure(alone.call(Probe.methods.plain, { text: "" })));
    assert.deepEqual([error.code, error.handled], ["resource_exhausted", "no"]);
    await world.run(blocker.close({ graceMs: 0 }));
    await world.run(blocked);
  });

  it("calls of a method that only half of the servers have succeed there", async (world) => {
    const old = await world.listen(world.server().handle(Probe, { plain: () => ({ text: "old" }) } as never));
    const ran: string[] = [];
    const fresh = await replica(world, "new", ran);
    const client = world.client([old, fresh], { retry: { budget: { ratio: 0, perSecond: 0 } } });
    for (let i = 0; i < 20; i++) {
      assert.deepEqual(await world.run(client.call(Probe.methods.safe, { text: "" })), { text: "new" });
    }
  });

  it("an endpoint that lacks a method gets no further calls of it until it restarts", {
    needs: ["connections"],
  }, async (world) => {
    const lacking = world.server().handle(Probe, { plain: () => ({ text: "old" }) } as never);
    const address = await world.listen(lacking);
    const client = world.client([address, await replica(world, "new", [])], {
      balancer: roundRobin,
    });
    const endpoints: string[] = [];
    const calls = async (count: number): Promise<string[]> => {
      endpoints.length = 0;
      for (let i = 0; i < count; i++) {
        const onEnd = ({ record }: { record: CallRecord }): void => {
          endpoints.push(...record.attempts.map(({ endpoint }) => endpoint));
        };
        await world.run(client.call(Probe.methods.safe, { text: "" }, { onEnd }));
      }
      return endpoints.filter((endpoint) => endpoint === address);
    };
    assert.equal((await calls(20)).length, 1, "one refusal for all twenty");
    assert.deepEqual(await world.run(client.call(Probe.methods.plain, { text: "" })), { text: "old" });
    await world.run(lacking.close({ graceMs: 0 }));
    const state = (): string | undefined => client.stats().endpoints[0]?.state;
    await world.until(() => state() !== "ready");
    await world.listen(
      world.server().handle(Probe, { safe: () => ({ text: "deployed" }) } as never),
      Number(address.split(":").at(-1)),
    );
    await world.until(() => state() === "ready");
    assert.ok((await calls(20)).length >= 8, "its share of the calls");
  });

  it("a method that no server has fails as unimplemented, after one attempt at each", async (world) => {
    const old = (): Promise<string> =>
      world.listen(world.server().handle(Probe, { plain: () => ({ text: "old" }) } as never));
    const client = world.client([await old(), await old(), await old()]);
    const attempts: (number | undefined)[] = [];
    for (let i = 0; i < 3; i++) {
      const error = await world.run(failure(client.call(Probe.methods.safe, { text: "" })));
      assert.deepEqual([error.code, error.handled], ["unimplemented", "no"]);
      attempts.push(error.attempt);
    }
    assert.deepEqual(attempts, [3, 1, 1]);
  });

  it("an endpoint without a server costs a call no retry", async (world) => {
    const ran: string[] = [];
    const live = await replica(world, "live", ran);
    const gone = world.server().handle(Probe, {} as never);
    const dead = await world.listen(gone);
    await world.run(gone.close({ graceMs: 0 }));
    const client = world.client([dead, live], { retry: { budget: { ratio: 0, perSecond: 0 } } });
    for (let i = 0; i < 20; i++) {
      assert.deepEqual(await world.run(client.call(Probe.methods.plain, { text: "" })), { text: "live" });
    }
  });

  it("unavailable from a handler is retried only for safe methods, and at most three times in a call tree", {
    needs: ["retries"],
  }, async (world) => {
    const ran: string[] = [];
    const down = (): never => {
      throw new RpcError("unavailable", "warming up");
    };
    const client = world.client(await replica(world, "a", ran, down));
    const safe = await world.run(failure(client.call(Probe.methods.safe, { text: "" })));
    assert.deepEqual([safe.code, safe.attempt, ran], ["unavailable", 4, ["a1", "a2", "a3", "a4"]]);
    ran.length = 0;
    const plain = await world.run(failure(client.call(Probe.methods.plain, { text: "" })));
    assert.deepEqual([plain.attempt, ran], [1, ["a1"]]);
    const recovering = world.client(
      await replica(world, "b", ran, (attempt) => (attempt < 3 ? down() : { text: "up" })),
    );
    assert.deepEqual(await world.run(recovering.call(Probe.methods.safe, { text: "" })), { text: "up" });
  });

  it("resource_exhausted is retried only if the server says when, and not earlier", {
    needs: ["retries"],
  }, async (world) => {
    const ran: string[] = [];
    let atMs = 0;
    const pushing = await replica(world, "a", ran, () => {
      if (ran.length > 1) return { text: String(world.clock.now() - atMs >= 50) };
      atMs = world.clock.now();
      throw new RpcError("resource_exhausted", "later", { retryAfterMs: 50 });
    });
    assert.deepEqual(await world.run(world.client(pushing).call(Probe.methods.safe, { text: "" })), { text: "true" });
    ran.length = 0;
    const silent = await replica(world, "b", ran, () => {
      throw new RpcError("resource_exhausted", "no");
    });
    const error = await world.run(failure(world.client(silent).call(Probe.methods.safe, { text: "" })));
    assert.deepEqual([error.code, ran], ["resource_exhausted", ["b1"]]);
  });

  it("a call is not retried if the server says never", async (world) => {
    const ran: string[] = [];
    const address = await replica(world, "a", ran, () => {
      throw new RpcError("resource_exhausted", "closed for good", { retryAfterMs: Infinity });
    });
    const error = await world.run(failure(world.client(address).call(Probe.methods.safe, { text: "" })));
    assert.deepEqual([error.code, ran], ["resource_exhausted", ["a1"]]);
  });

  it("a wait that would pass the deadline fails at once", async (world) => {
    const ran: string[] = [];
    const address = await replica(world, "a", ran, () => {
      throw new RpcError("resource_exhausted", "come back tomorrow", { retryAfterMs: 60_000 });
    });
    const error = await world.run(
      failure(world.client(address).call(Probe.methods.safe, { text: "" }, { timeoutMs: 20_000 })),
    );
    assert.equal(error.code, "resource_exhausted");
    assert.ok((error.elapsedMs ?? Infinity) < 5000);
  });

  it("an empty budget stops retries, but not first attempts", async (world) => {
    const ran: string[] = [];
    const address = await replica(world, "a", ran, () => {
      throw new RpcError("unavailable", "down");
    });
    const client = world.client(address, { retry: { baseMs: 1, maxMs: 1, budget: { ratio: 0, perSecond: 0.5 } } });
    for (let i = 0; i < 10; i++) await world.run(failure(client.call(Probe.methods.safe, { text: "" })));
    assert.equal(client.stats().calls.retries, 5);
    assert.equal(ran.length, 15);
  });

  it("a call that fails with a declared error is never retried", { needs: ["declared errors"] }, async (world) => {
    const ran: string[] = [];
    const Shop = service("laws.Shop", {
      find: unary(struct({ text: string }), struct({ text: string }), {
        idempotency: "safe",
        errors: { closed: struct({ why: string }) },
      }),
    });
    const server = world.server().handle(Shop, {
      find(_, context) {
        ran.push("run");
        throw context.error("closed", { why: "sunday" }, { code: "unavailable" });
      },
    });
    const error = await world.run(
      failure(world.client(await world.listen(server)).call(Shop.methods.find, { text: "" })),
    );
    assert.deepEqual([error.error, error.data, ran.length], ["closed", { why: "sunday" }, 1]);
  });

  it("a stream of replies is retried only before its first item, and a stream of requests only if none was taken from it", {
    needs: ["streams"],
  }, async (world) => {
    const ran: string[] = [];
    const server = world.server().handle(Probe, {
      async *items(_: unknown, { attempt }: Context) {
        ran.push(`items${attempt}`);
        if (attempt > 1) yield { text: "never" };
        yield { text: "one" };
        throw new RpcError("unavailable", "gone");
      },
      sum() {
        ran.push("sum");
        throw new RpcError("unavailable", "gone");
      },
    } as never);
    const client = world.client(await world.listen(server));
    const { items, error } = await world.run(collect(client.call(Probe.methods.items, { text: "" })));
    assert.deepEqual([items.length, error?.code, ran], [1, "unavailable", ["items1"]]);
    await world.run(failure(client.call(Probe.methods.sum, [{ text: "a" }])));
    assert.deepEqual(ran, ["items1", "sum"]);
  });

  it("a nested call that cannot start takes no retries from its parent", async (world) => {
    const client = world.client(await replica(world, "a", []));
    const { signal } = new AbortController();
    const context = {
      deadlineMs: Infinity,
      signal,
      traceparent: undefined,
      criticality: 1,
      retries: { left: 3 },
    } as const;
    const metadata = { "No Name": "" };
    assert.throws(() => client.call(Probe.methods.safe, { text: "" }, { context, metadata }), TypeError);
    assert.equal(context.retries.left, 3);
  });

  it("after a restart at the same address the very next call succeeds", async (world) => {
    const server = world.server().handle(Probe, { plain: () => ({ text: "first" }) } as never);
    const address = await world.listen(server);
    const client = world.client(address);
    await world.run(client.call(Probe.methods.plain, { text: "" }));
    await world.run(server.close({ graceMs: 0 }));
    await world.pass(50);
    assert.equal((await world.run(failure(client.call(Probe.methods.plain, { text: "" })))).code, "unavailable");
    const port = Number(address.slice(address.lastIndexOf(":") + 1));
    await world.listen(world.server().handle(Probe, { plain: () => ({ text: "second" }) } as never), port);
    assert.deepEqual(await world.run(client.call(Probe.methods.plain, { text: "" })), { text: "second" });
  });

  it("waitForReady waits until a server listens, or until an instance is registered", async (world) => {
    const server = world.server().handle(Probe, { plain: () => ({ text: "here" }) } as never);
    const address = await world.listen(server);
    await world.run(server.close({ graceMs: 0 }));
    const client = world.client(address);
    const waiting = client.call(Probe.methods.plain, { text: "" }, { waitForReady: true });
    await world.pass(20);
    const port = Number(address.slice(address.lastIndexOf(":") + 1));
    await world.listen(world.server().handle(Probe, { plain: () => ({ text: "here" }) } as never), port);
    assert.deepEqual(await world.run(waiting), { text: "here" });
    const registry = memoryRegistry();
    const registered = world.client({ registry });
    assert.equal((await world.run(failure(registered.call(Probe.methods.plain, { text: "" })))).code, "unavailable");
    const patient = registered.call(Probe.methods.plain, { text: "" }, { waitForReady: true });
    await world.pass(20);
    await world.listen(world.server({ registry }).handle(Probe, { plain: () => ({ text: "found" }) } as never));
    assert.deepEqual(await world.run(patient), { text: "found" });
  });

  it("a stream of requests is read only when a server is reached, so that none of it is lost before", {
    needs: ["streams"],
  }, async (world) => {
    const server = world.server();
    const gone = await world.listen(server);
    await world.run(server.close({ graceMs: 0 }));
    const waiting = world.client(gone).call(Probe.methods.sum, [{ text: "a" }, { text: "b" }], { waitForReady: true });
    await world.pass(20);
    const address = await world.listen(adding(world), Number(gone.split(":").at(-1)));
    assert.deepEqual(await world.run(waiting), { text: "ab" });
    assert.equal(address, gone);
  });

  it("nothing is taken from a stream of requests that a server refuses, so that waitForReady can send all of it later", {
    needs: ["streams"],
  }, async (world) => {
    const address = await world.listen(adding(world, { maxConnections: 1 }));
    const first = world.client(address);
    await world.run(first.call(Probe.methods.sum, [{ text: "a" }]));
    const options = { waitForReady: true, timeoutMs: 2000 };
    const waiting = world.client(address).call(Probe.methods.sum, [{ text: "a" }, { text: "b" }], options);
    await world.pass(100);
    await world.run(first.close());
    assert.deepEqual(await world.run(waiting), { text: "ab" });
  });

  it("a stream of requests of which a part was taken is not sent again with waitForReady, whatever its handler says", {
    needs: ["streams"],
  }, async (world) => {
    let runs = 0;
    const server = world.server().handle(Probe, {
      async sum(requests: AsyncIterator<{ text: string }>) {
        runs++;
        await requests.next();
        throw new RpcError("unavailable", "Not yet", { handled: "no" });
      },
    } as never);
    const { sum } = world.client(await world.listen(server)).service(Probe);
    const error = await world.run(failure(sum([{ text: "a" }], { waitForReady: true, timeoutMs: 1000 })));
    assert.deepEqual([error.code, runs], ["unavailable", 1]);
  });

  it("a handler that passes on the error of a nested call has run, and its call is not sent again", async (world) => {
    const lacking = world.client(await world.listen(world.server().handle(Probe, {} as never)));
    const closed = world.client("127.0.0.1:1");
    await world.run(closed.close());
    const reword = (error: RpcError): RpcError => RpcError.with(error, "Cannot send the receipt", {});
    const rethrow = (error: RpcError): RpcError => error;
    for (const [next, rewordedCode, rethrownCode] of [
      [lacking, "unimplemented", "internal"],
      [closed, "unavailable", "unavailable"],
    ] as const) {
      for (const passOn of [rethrow, reword, (error: RpcError) => reword(reword(error))]) {
        const code = passOn === rethrow ? rethrownCode : rewordedCode;
        const ran: string[] = [];
        const nested = async (): Promise<never> => {
          throw passOn(await failure(next.call(Probe.methods.plain, { text: "" })));
        };
        const client = world.client([await replica(world, "a", ran, nested), await replica(world, "b", ran, nested)]);
        const error = await world.run(failure(client.call(Probe.methods.plain, { text: "" })));
        assert.deepEqual([error.code, error.handled, ran.length], [code, "yes", 1]);
      }
    }
  });

  it("a call that is not safe goes on to a server that has its method", async (world) => {
    const old = await world.listen(world.server().handle(Probe, {} as never));
    const client = world.client([old, await replica(world, "new", [])], { balancer: roundRobin, retries: false });
    for (let i = 0; i < 4; i++) {
      assert.deepEqual(await world.run(client.call(Probe.methods.plain, { text: "" })), { text: "new" });
    }
  });
};
