import assert from "node:assert/strict";
import { test } from "node:test";
import { gossipRegistry } from "../src/index.ts";
import { greeter, read, sees, withCluster } from "./gossip-nodes.ts";

const timeout = 30_000;
const key = (fill: number): Uint8Array => new Uint8Array(32).fill(fill);

test("gossip beyond loopback needs keys or allowPlaintext, also in an observer", async () => {
  // The sockets open only when a registry is used.
  for (const role of [{}, { member: false, seeds: ["127.0.0.1:1"] }]) {
    for (const host of ["192.0.2.1", "2001:db8::1", "0.0.0.0", "::"]) {
      const options = { ...role, host, advertise: "127.0.0.1" };
      const refusal = { name: "TypeError", message: /needs the option keys.*allowPlaintext: true/ };
      assert.throws(() => gossipRegistry(options), refusal);
      assert.throws(() => gossipRegistry({ ...options, allowPlaintext: false }), refusal);
      assert.throws(() => gossipRegistry({ ...options, allowPlaintext: "false" as never }), /Option allowPlaintext/);
      await gossipRegistry({ ...options, keys: [key(1)] }).close();
      await gossipRegistry({ ...options, allowPlaintext: true }).close();
    }
    for (const host of [undefined, "127.0.0.2", "::1"]) await gossipRegistry({ ...role, host }).close();
  }
});

test("gossipRegistry and setKeys refuse malformed keys, and say what they expect", async () => {
  await using registry = gossipRegistry({ keys: [key(1)] });
  for (const [keys, message] of [
    [[new Uint8Array(31)], /gossip key of 31 bytes: expected 32/],
    [[new Uint8Array(0)], /empty gossip key: is its environment variable set/],
    [["0123456789abcdef0123456789abcdef" as never], /a string as a gossip key: expected 32 bytes/],
    [[], /0 gossip keys: expected 1 to 8/],
  ] as const) {
    assert.throws(() => gossipRegistry({ keys }), message);
    await assert.rejects(registry.setKeys(keys), message);
  }
});

test("with keys, members talk, and one with another key hears and tells nothing but the mismatch", { timeout }, (t) =>
  withCluster(t, async (cluster) => {
    const a = await cluster.add("a", { keys: [key(1)] });
    const b = await cluster.add("b", { keys: [key(1)] });
    await b.registry.register(greeter("b"));
    await sees(a.registry, "b up");
    const stranger = await cluster.add("s", { keys: [key(2)], joinTimeoutMs: 500 });
    await stranger.registry.register(greeter("s"));
    for (const { event } of [a, stranger]) assert.match((await event("keyMismatch")).from, /^127\.0\.0\.1:\d+$/);
    assert.match(
      stranger.registry.unavailableReason?.("greeter") ?? "",
      /^127\.0\.0\.1:\d+ and this process have different keys/,
    );
    assert.equal(read(await stranger.registry.list("greeter")), "s up");
    assert.equal(read(await a.registry.list("greeter")), "b up");
  }),
);

test("keys rotate without losing anybody", { timeout }, (t) =>
  withCluster(t, async (cluster) => {
    const nodes = [await cluster.add("a", { keys: [key(1)] }), await cluster.add("b", { keys: [key(1)] })];
    await sees((nodes[0] as (typeof nodes)[number]).registry, "");
    for (const keys of [[key(1), key(2)], [key(2), key(1)], [key(2)]]) {
      for (const { registry } of nodes) await registry.setKeys(keys);
    }
    const c = await cluster.add("c", { keys: [key(2)] });
    await c.registry.register(greeter("c"));
    for (const { registry } of nodes) await sees(registry, "c up");
    for (const { events } of cluster.nodes) {
      assert.ok(events.every((event) => event.type !== "member" || event.member.state === "alive"));
    }
  }),
);

test("keys are copied at once, so the caller may clear its Buffers", { timeout }, (t) =>
  withCluster(t, async (cluster) => {
    const first = Buffer.from(key(1));
    const adding = cluster.add("a", { keys: [first] });
    first.fill(0);
    const a = await adding;
    const b = await cluster.add("b", { keys: [key(1)] });
    await b.registry.register(greeter("b"));
    await sees(a.registry, "b up");
    await b.registry.close();

    const second = Buffer.from(key(2));
    const setting = a.registry.setKeys([second]);
    second.fill(0);
    await setting;
    const c = await cluster.add("c", { keys: [key(2)] });
    await c.registry.register(greeter("c"));
    await sees(a.registry, "c up");
    await assert.rejects(a.registry.setKeys(["32" as never]), TypeError);
  }),
);
