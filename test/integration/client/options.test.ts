import assert from "node:assert/strict";
import { type CallRecord, type Client, memoryRegistry, memoryReplyStore, RpcError } from "pipit";
import { pickFirst, roundRobin } from "pipit/balancer";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";
import type { World } from "../../../packages/conformance/test/support/world.ts";

const down = (): never => {
  throw new RpcError("unavailable", "down");
};

/** Starts a server whose `plain` and `safe` answer with its name, unless `handlers` replaces them. */
function listen(world: World, name: string, handlers: object = {}): Promise<string> {
  const answer = (): { text: string } => ({ text: name });
  return world.listen(world.server().handle(Probe, { plain: answer, safe: answer, ...handlers } as never));
}

/** The record of one `safe` call that succeeds. */
async function recordOf(world: World, { safe }: Client<typeof Probe>): Promise<CallRecord | undefined> {
  let record: CallRecord | undefined;
  await world.run(safe({ text: "" }, { onEnd: (end) => void (record = end.record) }));
  return record;
}

holdsEverywhere((it) => {
  it("a balancer given for a method replaces that of the service, which replaces that of the client", async (world) => {
    const addresses = [await listen(world, "a"), await listen(world, "b")];
    const client = world.client(addresses, { balancer: roundRobin });
    const spread = client.service(Probe);
    const first = client.service(Probe, {
      balancer: pickFirst,
      methods: { plain: { balancer: roundRobin } },
    });
    const names = async (call: (request: { text: string }) => Promise<{ text: string }>): Promise<string[]> => {
      const seen: string[] = [];
      for (let count = 0; count < 4; count++) seen.push((await world.run(call({ text: "" }))).text);
      return seen.sort();
    };
    assert.deepEqual(await names(spread.safe), ["a", "a", "b", "b"]);
    assert.deepEqual(await names(first.safe), ["a", "a", "a", "a"]);
    assert.deepEqual(await names(first.plain), ["a", "a", "b", "b"]);
    assert.equal(client.stats().endpoints.length, 2, "connections are shared");
  });

  it("a policy that is given by its name alone uses the client's zone", async (world) => {
    const registry = memoryRegistry();
    for (const zone of ["north", "south"]) {
      const answer = (): { text: string } => ({ text: zone });
      const server = world.server({ id: zone, registry, zone, replyStore: memoryReplyStore() });
      await world.listen(server.handle(Probe, { safe: answer } as never));
    }
    const { safe } = world.client({ registry }, { zone: "south", balancer: roundRobin }).service(Probe);
    for (let count = 0; count < 4; count++) assert.equal((await world.run(safe({ text: "" }))).text, "south");
  });

  it("a breaker given for a method ejects endpoints only for this method", async (world) => {
    let broken = 0;
    const bad = await listen(world, "bad", {
      plain() {
        broken++;
        throw new RpcError("internal", "broken");
      },
    });
    const client = world.client([bad, await listen(world, "good")], {
      balancer: roundRobin,
      ejection: false,
      breaker: false,
    });
    const probe = client.service(Probe, { methods: { plain: { breaker: { failures: 2, openMs: 60_000 } } } });
    const decisions: string[] = [];
    for (let count = 0; count < 12; count++) {
      const onEnd = ({ record }: { record: CallRecord }): void => {
        decisions.push(...record.decisions.map(({ type }) => type));
      };
      await world.run(probe.plain({ text: "" }, { onEnd }).catch(() => undefined));
    }
    assert.equal(broken, 2);
    assert.deepEqual(decisions, ["breaker opened"]);
    const seen = new Set<string>();
    for (let count = 0; count < 4; count++) seen.add((await world.run(probe.safe({ text: "" }))).text);
    assert.deepEqual([...seen].sort(), ["bad", "good"]);
  });

  it("each field of retry comes from the method, else the service, else the client", async (world) => {
    let runs = 0;
    const address = await listen(world, "a", { safe: () => (runs++, down()) });
    const client = world.client(address, { retry: { baseMs: 1, maxMs: 1 } });
    const poor = client.service(Probe, { methods: { safe: { retry: { budget: { ratio: 0, perSecond: 0 } } } } });
    const spent = await world.run(failure(poor.safe({ text: "" })));
    assert.deepEqual(
      spent.record?.decisions.map((decision) => [decision.type, "why" in decision ? decision.why : ""]),
      [["no retry", "budget spent"]],
    );
    assert.equal(runs, 1);
    const patient = client.service(Probe, { retry: { baseMs: 300, maxMs: 300 } });
    const waits = async (call: Promise<unknown>): Promise<number[]> => {
      const error = await world.run(failure(call));
      assert.deepEqual(error.record?.decisions.at(-1)?.type, "no retry");
      return (error.record?.decisions ?? []).flatMap((each) => (each.type === "backoff" ? [each.delayMs] : []));
    };
    const long = await waits(patient.safe({ text: "" }));
    const short = await waits(client.call(Probe.methods.safe, { text: "" }));
    assert.deepEqual([long.length, short.length], [3, 3]);
    assert.ok(
      Math.max(...long) > 20 && Math.max(...long) <= 300 && Math.max(...short) <= 1,
      `${long.join()} and ${short.join()}`,
    );
  });

  it("the record says why a call was not retried, and how long the server told it to wait", async (world) => {
    const tomorrow = (): never => {
      throw new RpcError("resource_exhausted", "come back tomorrow", { retryAfterMs: 60_000 });
    };
    const later = (): never => {
      throw new RpcError("resource_exhausted", "come back soon", { retryAfterMs: 20 });
    };
    const decisions = async (safe: () => never, retries: boolean): Promise<unknown[]> => {
      const client = world.client(await listen(world, "a", { safe }), { retries, retry: { baseMs: 1, maxMs: 1 } });
      const error = await world.run(failure(client.call(Probe.methods.safe, { text: "" })));
      return (error.record?.decisions ?? []).map((each) =>
        each.type === "backoff" ? `asked ${each.asked}` : each.type === "no retry" ? each.why : each.type,
      );
    };
    assert.deepEqual(await decisions(down, false), ["retries off"]);
    assert.deepEqual(await decisions(down, true), ["asked false", "asked false", "asked false", "tree spent"]);
    assert.deepEqual(await decisions(later, true), ["asked true", "asked true", "asked true", "tree spent"]);
    assert.deepEqual((await decisions(tomorrow, true)).at(-1), "deadline");
  });

  it("the record of a hedged call has both attempts, and says which one was the hedge and which one lost", async (world) => {
    const slow = await listen(world, "slow", {
      safe: () => new Promise((resolve) => world.clock.after(3000, () => resolve({ text: "slow" }))),
    });
    const client = world.client([slow, await listen(world, "quick")], {
      balancer: pickFirst,
    });
    const probe = client.service(Probe, { methods: { safe: { hedge: { initialDelayMs: 20 } } } });
    const record = await recordOf(world, probe);
    assert.deepEqual(
      record?.attempts.map(({ reason, code }) => [reason, code]),
      [
        ["pickFirst", "cancelled"],
        ["hedge", undefined],
      ],
    );
    assert.deepEqual(
      record?.decisions.map((each) => (each.type === "hedge lost" ? each.endpoint : each.type)),
      ["hedge", slow],
    );
    const { started, succeeded, failed, hedges } = client.stats().calls;
    assert.deepEqual([started, succeeded, failed, hedges], [1, 1, 0, 1], "one call, two sendings");
  });

  it("if both attempts of a hedged call fail, the caller gets one error, and onEnd is called once", async (world) => {
    const failing = (delayMs: number) => () =>
      new Promise((_, reject) => world.clock.after(delayMs, () => reject(new RpcError("internal", "broken"))));
    const addresses = [
      await listen(world, "a", { safe: failing(60) }),
      await listen(world, "b", { safe: failing(90) }),
    ];
    const client = world.client(addresses);
    const probe = client.service(Probe, { hedge: { initialDelayMs: 20 } });
    const ends: CallRecord[] = [];
    const call = probe.safe({ text: "" }, { onEnd: ({ record }) => void ends.push(record) });
    const error = await world.run(failure(call));
    assert.equal(error.code, "internal");
    assert.equal(ends.length, 1);
    assert.equal(ends[0]?.attempts.length, 2);
    assert.deepEqual([client.stats().calls.failed, client.stats().inFlight], [1, 0]);
  });

  it("a hedged call ends with the first answer, also if that is an error that no other server would change", async (world) => {
    const missing = await listen(world, "a", {
      safe: () =>
        new Promise((_, reject) => world.clock.after(60, () => reject(new RpcError("not_found", "no such text")))),
    });
    const silent = await listen(world, "b", { safe: () => new Promise(() => undefined) });
    const client = world.client([missing, silent], {
      balancer: pickFirst,
      hedge: { initialDelayMs: 20 },
    });
    const error = await world.run(failure(client.call(Probe.methods.safe, { text: "" })));
    assert.equal(error.code, "not_found");
    assert.deepEqual(
      error.record?.attempts.map(({ endpoint, code }) => [endpoint, code]),
      [
        [missing, "not_found"],
        [silent, "cancelled"],
      ],
    );
    assert.deepEqual([client.stats().calls.failed, client.stats().inFlight], [1, 0]);
  });

  it("the record says why a call could not be hedged", async (world) => {
    const slow = await listen(world, "slow", {
      safe: () => new Promise((resolve) => world.clock.after(60, () => resolve({ text: "slow" }))),
    });
    const poor = world
      .client(slow, { retry: { budget: { ratio: 0, perSecond: 0 } } })
      .service(Probe, { hedge: { initialDelayMs: 5 } });
    const record = await recordOf(world, poor);
    assert.deepEqual(
      record?.decisions.map((each) => [each.type, "why" in each ? each.why : ""]),
      [["no hedge", "budget spent"]],
    );
  });

  it("all clients of a service share its concurrency limit, and a deadline that passes in its queue says so", async (world) => {
    const gate = deferred();
    const server = world.server().handle(Probe, { plain: () => gate.promise.then(() => ({ text: "" })) } as never);
    const client = world.client(await world.listen(server), { concurrency: { max: 1, maxQueued: 2, maxWaitMs: 5000 } });
    const ends: (string | undefined)[] = [];
    const onEnd = ({ error, record }: { error?: RpcError | undefined; record: CallRecord }): void => {
      ends.push(`${error?.code} ${record.decisions.map(({ type }) => type).join()}`);
    };
    const running = client.service(Probe).plain({ text: "" });
    await world.until(() => server.stats().inFlight === 1);
    let waited: CallRecord | undefined;
    const queued = client.service(Probe).plain({ text: "" }, { onEnd: ({ record }) => void (waited = record) });
    const late = failure(client.call(Probe.methods.plain, { text: "" }, { timeoutMs: 40, onEnd }));
    const refused = await world.run(failure(client.call(Probe.methods.plain, { text: "" }, { onEnd })));
    assert.equal(refused.code, "resource_exhausted");
    assert.match(
      refused.message,
      /^Client concurrency limit reached: 1 calls are open and 2 are queued \(laws\.Probe\/plain at .*, not sent/,
    );
    assert.deepEqual([refused.handled, refused.method, refused.attempt], ["no", "plain", 0]);
    assert.equal((await world.run(late)).code, "deadline_exceeded");
    assert.deepEqual(ends, ["resource_exhausted queued", "deadline_exceeded queued"]);
    gate.resolve();
    await world.run(Promise.all([running, queued]));
    const [decision] = waited?.decisions ?? [];
    assert.ok(decision?.type === "queued" && decision.waitedMs >= 39 && waited !== undefined);
    assert.ok(waited.elapsedMs >= decision.waitedMs);
  });

  it("options out of range throw where they are given", (world) => {
    const client = world.client("127.0.0.1:1");
    const cases = [
      [{ retry: { baseMs: 5, maxMs: 1 } }, /retry.baseMs and retry.maxMs/],
      [{ retry: { budget: { ratio: -1 } } }, /retry\.budget\.ratio/],
      [{ breaker: { failures: 0 } }, /breaker.failures/],
      [{ ejection: { maxPercent: -1 } }, /ejection.maxPercent/],
      [{ concurrency: { max: 0 } }, /concurrency.max/],
      [{ hedge: { percentile: 2 } }, /hedge.percentile/],
    ] as const;
    for (const [options, message] of cases) {
      assert.throws(() => client.service(Probe, options), message);
      assert.throws(() => client.service(Probe, { methods: { safe: options } }), message);
    }
    return Promise.resolve();
  });

  it("client.service throws after too many different sets of options, before they fill the memory", (world) => {
    const client = world.client("127.0.0.1:1");
    assert.throws(() => {
      for (let ms = 1; ms < 2000; ms++) client.service(Probe, { breaker: { openMs: ms } });
    }, /call client\.service\(…\) once and reuse it/);
    return Promise.resolve();
  });
});
