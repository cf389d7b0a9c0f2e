/* Routing by tag and by `target.filter`, in virtual time. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  broadcast,
  type CallOptions,
  type CallRecord,
  type ClientOptions,
  createServer,
  failback,
  forking,
  memoryReplyStore,
  RpcError,
  type ServerOptions,
} from "pipit";
import { createPool, ringHash, roundRobin } from "pipit/balancer";
import { type InstanceView, memoryRegistry } from "pipit/registry";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";
import { warningsOf } from "../../../tooling/warnings.ts";
import { type World, worlds } from "../../../packages/conformance/test/support/world.ts";

const request = { text: "" };
const canary = { tag: "canary" };
const onlyCanary = { tag: "canary", tagFallback: false };

/** Servers that answer with their name. The name is also the tag, without its digits; `stable` is untagged. */
class Fleet {
  readonly world: World;
  readonly registry = memoryRegistry();
  /** The names of the servers whose handlers ran, in order. */
  readonly ran: string[] = [];
  readonly addresses = new Map<string, string>();
  before: (name: string) => unknown = () => undefined;

  constructor(world: World) {
    this.world = world;
  }

  async start(name: string, options?: ServerOptions) {
    const answer = async () => {
      this.ran.push(name);
      await this.before(name);
      return { text: name };
    };
    const tag = name.replace(/stable|\d/g, "");
    const server = this.world.server({
      registry: this.registry,
      id: name,
      tag,
      replyStore: memoryReplyStore(),
      ...options,
    });
    server.handle(Probe, { plain: answer, safe: answer, once: answer } as never);
    this.addresses.set(name, await this.world.listen(server));
    await this.world.pass(1);
    return server;
  }

  async startAll(...names: string[]): Promise<void> {
    for (const name of names) await this.start(name);
  }

  /** Resets a server's connections and refuses new ones. It stays registered. */
  kill(name: string): void {
    this.world.faults.refuse(this.addresses.get(name) ?? "");
    this.world.faults.reset(this.addresses.get(name) ?? "");
  }

  connect(options?: Omit<ClientOptions, "target">, filter?: (instance: InstanceView) => boolean) {
    const client = this.world.client({ registry: this.registry, filter }, options);
    const probe = client.service(Probe);
    /** The sorted names of the servers that answer 20 consecutive calls. */
    const reached = async (callOptions?: CallOptions): Promise<string[]> => {
      const names = new Set<string>();
      for (let i = 0; i < 20; i++) names.add((await this.world.run(probe.plain(request, callOptions))).text);
      return [...names].sort();
    };
    return { client, probe, reached };
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.world.clock.after(ms, resolve));
  }
}

function it(name: string, body: (fleet: Fleet, world: World) => Promise<void>): void {
  test(name, async () => {
    const world = worlds["simulated network"]?.() as World;
    try {
      await body(new Fleet(world), world);
    } finally {
      await world.end();
    }
  });
}

it("each tag has its own servers, and an unknown tag falls back", async (fleet) => {
  await fleet.startAll("stable1", "stable2", "canary1", "canary2", "blue1");
  const { reached } = fleet.connect({ balancer: roundRobin });
  assert.deepEqual(await reached(canary), ["canary1", "canary2"]);
  assert.deepEqual(await reached(), ["stable1", "stable2"]);
  assert.deepEqual(await reached({ tag: "blue" }), ["blue1"]);
  assert.deepEqual(await reached({ tag: "green" }), ["stable1", "stable2"]);
  assert.deepEqual(await reached({ tagFallback: false }), ["stable1", "stable2"]);
});

it("untagged calls fail rather than reach a tagged server, and open no connection to it", async (fleet, world) => {
  await fleet.start("canary1");
  const { client, probe } = fleet.connect({ connection: { connect: "eager" } });
  assert.match((await world.run(failure(probe.plain(request)))).message, /^No endpoints for laws.Probe without a tag/);
  assert.deepEqual(client.stats().endpoints, []);
});

it("without a fallback, the error names the tag", async (fleet, world) => {
  await fleet.start("stable1");
  const { probe } = fleet.connect();
  const missing = await world.run(failure(probe.plain(request, onlyCanary)));
  assert.deepEqual([missing.code, missing.handled], ["unavailable", "no"]);
  assert.match(missing.message, /^No endpoints for laws.Probe with tag "canary"/);
  await fleet.start("canary1");
  fleet.kill("canary1");
  assert.match((await world.run(failure(probe.plain(request, onlyCanary)))).message, /with tag "canary"/);
  assert.deepEqual(fleet.ran, []);
});

it("tagged calls fall back while the canary is registered but down, and return to it", async (fleet, world) => {
  await fleet.startAll("stable1", "canary1");
  const known = fleet.connect({ retries: false });
  assert.deepEqual(await known.reached(canary), ["canary1"]);
  fleet.kill("canary1");
  await world.pass(10);
  assert.deepEqual(await known.reached(canary), ["stable1"]);
  assert.deepEqual(await fleet.connect({ retries: false }).reached(canary), ["stable1"]);
  world.faults.allow(fleet.addresses.get("canary1") ?? "");
  await world.pass(10_000);
  assert.deepEqual(await known.reached(canary), ["canary1"]);
});

for (const registry of ["knows", "lags"]) {
  it(`a canary shuts down without failing a call, if the registry ${registry}`, async (fleet, world) => {
    await fleet.start("stable1");
    const server = await fleet.start("canary1", registry === "lags" ? { registry: undefined } : {});
    if (registry === "lags") {
      const [host = "", port] = fleet.addresses.get("canary1")?.split(":") ?? [];
      await fleet.registry.register({ id: "canary1", service: Probe.name, host, port: Number(port), ...canary });
    }
    fleet.before = () => fleet.sleep(20);
    const { probe } = fleet.connect({ retries: false });
    const calls: Promise<{ text: string }>[] = [];
    for (let ms = 0; ms < 60; ms++) {
      if (ms === 30) void server.close();
      calls.push(probe.plain(request, canary));
      await world.pass(1);
    }
    const names = (await world.run(Promise.all(calls))).map(({ text }) => text);
    assert.deepEqual([names[0], names.at(-1), fleet.ran.length], ["canary1", "stable1", 60]);
  });
}

it("a canary with weight 0 gets no calls", async (fleet) => {
  await fleet.start("stable1");
  await fleet.start("canary1", { weight: 0 });
  assert.deepEqual(await fleet.connect().reached(canary), ["stable1"]);
});

it("errors of a canary are retried in its group, and its ejection hides none of them", async (fleet, world) => {
  await fleet.startAll("stable1", "canary1", "canary2");
  fleet.before = () => Promise.reject(new RpcError("unavailable", "broken"));
  const { client, probe } = fleet.connect();
  for (let i = 0; i < 30; i++) await world.run(failure(probe.safe(request, canary)));
  assert.deepEqual(new Set(fleet.ran), new Set(["canary1", "canary2"]));
  assert.ok(client.stats().calls.retries > 0);
});

it("the share of ejected endpoints is limited within each group", async (fleet, world) => {
  await fleet.startAll(...Array.from({ length: 8 }, (_, i) => `stable${i}`), "canary1", "canary2");
  fleet.before = (name) => name.startsWith("canary") && Promise.reject(new RpcError("internal", "broken"));
  const { client, probe } = fleet.connect({
    balancer: roundRobin,
    breaker: { failures: 5 },
    ejection: { maxPercent: 50 },
  });
  for (let i = 0; i < 30; i++) await world.run(failure(probe.plain(request, canary)));
  const ejected = client.stats().services?.[0]?.endpoints.filter(({ isEjected }) => isEjected);
  assert.deepEqual(
    ejected?.map(({ tag }) => tag),
    ["canary"],
  );
});

it("a call that fell back stays with the untagged servers when a canary appears", async (fleet, world) => {
  await fleet.startAll("stable1", "stable2");
  fleet.before = async () => {
    if (fleet.ran.length > 1) return;
    await fleet.sleep(100);
    throw new RpcError("unavailable", "once only");
  };
  const call = fleet.connect().probe.safe(request, canary);
  await world.until(() => fleet.ran.length === 1);
  await fleet.start("canary1");
  assert.match((await world.run(call)).text, /stable/);
});

it("hedges stay in the group, and carry an inherited tag", async (fleet, world) => {
  await fleet.startAll("stable1", "canary1", "canary2");
  fleet.before = () => fleet.ran.length === 1 && fleet.sleep(500);
  const { probe } = fleet.connect({ hedge: { initialDelayMs: 50 } });
  const front = world.server().handle(Probe, { plain: () => probe.safe(request) } as never);
  const outer = world.client(await world.listen(front)).service(Probe);
  await world.run(outer.plain(request, canary));
  assert.deepEqual(fleet.ran.toSorted(), ["canary1", "canary2"]);
});

it("safe calls leave a frozen canary, unless they forbid it", async (fleet, world) => {
  await fleet.startAll("stable1", "canary1");
  const { probe, reached } = fleet.connect();
  await reached(canary);
  world.faults.freeze();
  world.faults.refuse(fleet.addresses.get("canary1") ?? "");
  const strict = failure(probe.safe(request, onlyCanary));
  assert.equal((await world.run(probe.safe(request, canary))).text, "stable1");
  assert.match((await world.run(strict)).message, /with tag "canary"/);
});

it("when a canary dies, a safe call falls back, but a once call that may have run does not", async (fleet, world) => {
  await fleet.startAll("stable1", "canary1");
  fleet.before = () => fleet.sleep(100);
  const { probe } = fleet.connect();
  const [safe, once] = [probe.safe(request, canary), failure(probe.once(request, canary))];
  await world.until(() => fleet.ran.length === 2);
  await world.pass(10);
  fleet.kill("canary1");
  assert.equal((await world.run(safe)).text, "stable1");
  assert.equal((await world.run(once)).handled, "maybe");
  assert.deepEqual(fleet.ran, ["canary1", "canary1", "stable1"]);
});

it("a once call gets its stored reply from the canary after a lost connection", async (fleet, world) => {
  await fleet.startAll("stable1", "canary1", "canary2");
  fleet.before = () => fleet.sleep(100);
  const call = fleet.connect().probe.once(request, canary);
  await world.until(() => fleet.ran.length === 1);
  await world.pass(10);
  world.faults.reset(fleet.addresses.get(fleet.ran[0] ?? "") ?? "");
  assert.deepEqual([(await world.run(call)).text], fleet.ran);
});

it("waiting calls resume when a server of their group appears", async (fleet, world) => {
  const { client, probe } = fleet.connect({ defaults: { waitForReady: true } });
  const [untagged, tagged, blue] = [undefined, canary, { tag: "blue", tagFallback: false }].map((options) =>
    probe.plain(request, options).then(({ text }) => text),
  );
  await world.pass(500);
  await fleet.start("canary1");
  assert.equal(await world.run(Promise.resolve(tagged)), "canary1");
  await fleet.start("stable1");
  assert.equal(await world.run(Promise.resolve(untagged)), "stable1");
  await world.pass(500);
  assert.equal(client.stats().waiting, 1);
  await fleet.start("blue1");
  assert.equal(await world.run(Promise.resolve(blue)), "blue1");
});

it("a call that waits for its tag ends at its deadline, or when the client closes", async (fleet, world) => {
  await fleet.start("stable1");
  const { client, probe } = fleet.connect({ defaults: { waitForReady: true, ...onlyCanary } });
  const late = await world.run(failure(probe.plain(request, { timeoutMs: 1000 })));
  assert.match(late.message, /No endpoints for laws.Probe with tag "canary"/);
  const waiting = failure(probe.plain(request));
  await world.run(client.close());
  assert.equal((await waiting).code, "cancelled");
});

it("with a tag, broadcast and forking use one group", async (fleet, world) => {
  await fleet.startAll("stable1", "stable2", "canary1", "canary2");
  const { client } = fleet.connect();
  const all = async (options?: CallOptions) =>
    (await world.run(broadcast(client, Probe.methods.safe, request, options))).values.map(({ text }) => text).sort();
  assert.deepEqual(await all(canary), ["canary1", "canary2"]);
  assert.deepEqual(await all({ tag: "" }), ["stable1", "stable2"]);
  assert.deepEqual(await all({ tag: "blue" }), ["stable1", "stable2"]);
  await assert.rejects(all({ tag: "blue", tagFallback: false }), /with tag "blue"/);
  fleet.ran.length = 0;
  fleet.before = () => fleet.sleep(50);
  await world.run(forking(client, Probe.methods.safe, request, { forks: 4, ...canary }));
  assert.deepEqual(fleet.ran.toSorted(), ["canary1", "canary2"]);
});

it("without a tag, a broadcast calls each server of each group once, also within a tagged call", async (fleet, world) => {
  await fleet.startAll("stable1", "stable2", "canary1", "blue1");
  const { client, reached } = fleet.connect();
  async function plain() {
    const { values } = await broadcast(client, Probe.methods.safe, request);
    return { text: String(values.map(({ text }) => text).sort()) };
  }
  const front = world.client(await world.listen(world.server().handle(Probe, { plain } as never))).service(Probe);
  for (const options of [{}, canary])
    assert.equal((await world.run(front.plain(request, options))).text, "blue1,canary1,stable1,stable2");
  assert.deepEqual(await reached(), ["stable1", "stable2"]);
  fleet.kill("canary1");
  await assert.rejects(world.run(plain()), /3 of 4 endpoints/);
});

it("a broadcast needs no untagged server, also without tagFallback", async (fleet, world) => {
  await fleet.startAll("blue1", "green1");
  for (const tagFallback of [true, false]) {
    const { values } = await world.run(broadcast(fleet.connect().client, Probe.methods.safe, request, { tagFallback }));
    assert.deepEqual(values.map(({ text }) => text).sort(), ["blue1", "green1"]);
  }
});

it("failback keeps an inherited tag after the parent call has ended", async (fleet, world) => {
  await fleet.startAll("stable1", "canary1");
  fleet.before = () => fleet.ran.length === 1 && Promise.reject(new RpcError("unavailable", "later"));
  const sender = failback(fleet.connect({ retries: false }).client, Probe.methods.safe);
  const front = world.server().handle(Probe, { plain: async () => (await sender.call(request)) ?? request } as never);
  await world.run(world.client(await world.listen(front)).call(Probe.methods.plain, request, canary));
  await world.pass(6000);
  assert.deepEqual(fleet.ran, ["canary1", "canary1"]);
});

it("zones, subsets and hash rings are computed within a group", async (fleet) => {
  for (let i = 0; i < 6; i++) await fleet.start(`stable${i}`, { zone: "a" });
  const hashed = fleet.connect({ balancer: ringHash });
  const before = await hashed.reached({ hashKey: "user" });
  for (let i = 0; i < 3; i++) await fleet.start(`canary${i}`, { zone: "b" });
  assert.match((await hashed.reached({ hashKey: "user", ...canary })).join(), /^canary\d$/);
  assert.deepEqual(await hashed.reached({ hashKey: "user" }), before);
  const { reached } = fleet.connect({
    zone: "a",
    balancer: (context) => roundRobin({ ...context, subset: { size: 2 } }),
  });
  assert.match((await reached(canary)).join(), /^canary\d,canary\d$/);
  assert.match((await reached()).join(), /^stable\d,stable\d$/);
});

it("a pool that all balancers share never sends untagged calls to a canary", async (fleet, world) => {
  await fleet.startAll("stable1", "canary1");
  const pool = createPool<never>({ now: () => world.clock.now() });
  const { reached } = fleet.connect({ balancer: () => roundRobin({ pool }) });
  const warnings = await warningsOf(async () => {
    assert.deepEqual([await reached(canary), await reached()], [["stable1"], ["stable1"]]);
  });
  assert.equal(warnings.length, 1);
  assert.match(warnings.join(), /routing by tag needs a new balancer/);
});

it("only tags that servers have create state in a client, until they leave", async (fleet, world) => {
  await fleet.start("stable1");
  const server = await fleet.start("canary1");
  let balancers = 0;
  const { client, probe, reached } = fleet.connect({ balancer: (context) => (balancers++, roundRobin(context)) });
  await world.run(
    Promise.allSettled(
      Array.from({ length: 200 }, (_, i) => probe.plain(request, { tag: `t${i}`, tagFallback: i % 2 === 0 })),
    ),
  );
  assert.equal(balancers, 1);
  await reached(canary);
  assert.deepEqual([balancers, client.stats().endpoints.length], [2, 2]);
  await world.run(server.close());
  await world.pass(1);
  assert.equal(client.stats().endpoints.length, 1);
});

it("records and observers show the tags of the call and of its endpoints", async (fleet, world) => {
  await fleet.startAll("stable1", "canary1");
  const seen: unknown[] = [];
  const { client, probe } = fleet.connect({
    observer: { clientCall: ({ tag }) => ({ onEnd: ({ endpointTag }) => void seen.push([tag, endpointTag]) }) },
  });
  const recordOf = async (tag?: string) => {
    let record: CallRecord | undefined;
    await world.run(probe.plain(request, { tag, onEnd: (end) => void (record = end.record) }));
    return [record?.tag, record?.attempts[0]?.tag];
  };
  const expected = [
    ["canary", "canary"],
    ["blue", undefined],
    [undefined, undefined],
  ];
  assert.deepEqual([await recordOf("canary"), await recordOf("blue"), await recordOf()], expected);
  assert.deepEqual(seen, expected);
  client.use((passed, next) => next(passed));
  assert.deepEqual(await recordOf("canary"), expected[0]);
});

it("target.filter restricts every group by version or metadata, and follows the registry", async (fleet, world) => {
  await fleet.start("stable1", { version: "1" });
  await fleet.start("canary1", { version: "1" });
  const { probe, reached } = fleet.connect({}, ({ version, metadata }) => version === "2" || metadata["gpu"] === "yes");
  assert.match((await world.run(failure(probe.plain(request)))).message, /^No endpoints .* that pass target.filter/);
  await fleet.start("stable2", { version: "2" });
  assert.deepEqual([await reached(), await reached(canary)], [["stable2"], ["stable2"]]);
  await fleet.start("canary2", { metadata: { gpu: "yes" } });
  assert.deepEqual(await reached(canary), ["canary2"]);
});

it("malformed options are refused with their names", async (fleet, world) => {
  const { probe } = fleet.connect();
  const call = async (options: object) => world.run(probe.plain(request, options));
  for (const tag of ["a b", "x".repeat(65), 7, "a\n"]) {
    await assert.rejects(call({ tag }), /Option tag: expected 1 to 64/);
    assert.throws(() => createServer({ tag } as never), /Option tag: expected 1 to 64/);
  }
  await assert.rejects(call({ tagFallback: "no" }), /Option tagFallback: expected true or false/);
  assert.throws(() => fleet.connect({}, { version: "2" } as never), /Option target.filter: expected a function/);
});
