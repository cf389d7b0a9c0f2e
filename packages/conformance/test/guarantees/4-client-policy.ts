import assert from "node:assert/strict";
import { type Code, type Context, type MethodCallOptions, RpcError } from "pipit";
import { Probe } from "../support/contracts.ts";
import { failure } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";
import { never, replica } from "./4-retries.ts";

const request = { text: "" };
const backoff = { baseMs: 1, maxMs: 1 };

/** A client's overrides of idempotency, attempts and status codes stay within guarantee 4 and the retry budgets. */
export const clientPolicy: Guarantee = (it) => {
  it("the client's idempotency, attempts, codes and budget decide how often a call runs", async (world) => {
    const ran: string[] = [];
    let code: Code = "unavailable";
    const client = world.client(await replica(world, "a", ran, () => Promise.reject(new RpcError(code, "Failed"))), {
      retry: backoff,
      breaker: false,
    });
    const runs = async (name: "plain" | "safe", ofService: MethodCallOptions, ofMethod = {}): Promise<number> => {
      ran.length = 0;
      const proxy = client.service(Probe, { ...ofService, methods: { [name]: ofMethod } });
      assert.equal((await world.run(failure(proxy[name](request)))).code, code);
      return ran.length;
    };
    assert.equal(await runs("plain", { idempotency: "safe" }), 4);
    assert.equal(await runs("plain", {}, { idempotency: "idempotent" }), 4);
    assert.equal(await runs("plain", {}), 1, "other proxies keep the contract's idempotency");
    assert.equal(await runs("safe", { idempotency: "safe" }, { idempotency: "none" }), 1);
    for (const maxAttempts of [1, 2, 6]) assert.equal(await runs("safe", { retry: { maxAttempts } }), maxAttempts);
    assert.equal(await runs("safe", { retry: { maxAttempts: 9, budget: { ratio: 0, perSecond: 0.2 } } }), 3);
    assert.equal(await runs("safe", { retry: { codes: ["aborted"] } }), 1);
    assert.equal(await runs("plain", { retry: { codes: ["unavailable"], maxAttempts: 5 } }), 1);
    code = "aborted";
    assert.equal(await runs("safe", {}), 1);
    assert.equal(await runs("safe", { retry: { codes: ["aborted"] } }, { retry: { maxAttempts: 3 } }), 3);
    assert.equal(await runs("plain", { retry: { codes: ["aborted"] } }), 1);
  });

  it("maxAttempts also counts the retry after a lost connection", async (world) => {
    const ran: string[] = [];
    const client = world.client(await replica(world, "a", ran, never), { retry: { ...backoff, maxAttempts: 1 } });
    const end = failure(client.call(Probe.methods.safe, request));
    await world.until(() => ran.length === 1);
    world.faults.reset();
    assert.deepEqual([(await world.run(end)).code, ran.length], ["unavailable", 1]);
  });

  it("maxAttempts does not raise the retries that a nested call gets from its parent", async (world) => {
    const ran: string[] = [];
    const address = await replica(world, "a", ran, () => Promise.reject(new RpcError("unavailable", "Down")));
    const client = world.client(address, { retry: { ...backoff, maxAttempts: 9 } });
    const { signal } = new AbortController();
    const context = {
      deadlineMs: Infinity,
      signal,
      traceparent: undefined,
      criticality: 1,
      retries: { left: 2 },
    } as const;
    await world.run(failure(client.call(Probe.methods.safe, request, { context })));
    assert.equal(ran.length, 2);
  });

  it("a method that the client declares safe is hedged, within maxAttempts", async (world) => {
    const ran: string[] = [];
    const answer = (): unknown => (ran.length === 2 ? { text: "second" } : never());
    const client = world.client([await replica(world, "a", ran, answer), await replica(world, "b", ran, answer)]);
    const options = { idempotency: "safe", hedge: { initialDelayMs: 5 } } as const;
    assert.deepEqual(await world.run(client.service(Probe, options).plain(request)), { text: "second" });
    const single = client.service(Probe, { ...options, retry: { maxAttempts: 1 } });
    await world.run(failure(single.plain(request, { timeoutMs: 50 })));
    assert.equal(client.stats().calls.hedges, 1);
    await world.run(client.close({ graceMs: 0 }));
  });

  it("a service's idempotency leaves its once methods deduplicated", { needs: ["once"] }, async (world) => {
    const keys: unknown[] = [];
    const once = (_: unknown, { idempotencyKey }: Context): never => {
      keys.push(idempotencyKey);
      throw new RpcError("aborted", "Conflict");
    };
    const client = world.client(await world.listen(world.server().handle(Probe, { once } as never)));
    const proxy = client.service(Probe, { idempotency: "safe", retry: { ...backoff, codes: ["aborted"] } });
    assert.equal((await world.run(failure(proxy.once(request)))).code, "aborted");
    assert.deepEqual(
      keys.map((key) => typeof key),
      ["string"],
    );
  });
};
