import assert from "node:assert/strict";
import { test } from "node:test";
import { type FakeClock, fakeClock } from "../../test/fake-clock.ts";
import { assertSeeds, SeedResolver, type Seeds } from "./seed-resolver.ts";

test("host names become all their addresses, IP addresses stay, and duplicates are removed", async () => {
  const { found } = await find(["127.0.0.1:1", "h:2", "[::1]:3", "h:2", "127.0.0.1:1"], { h: ["10.0.0.1", "::2"] });
  assert.deepEqual(found, [["127.0.0.1:1", "10.0.0.1:2", "[::2]:2", "[::1]:3"]]);
});

test("IP addresses are resolved once, host names every 2 s until joined and every 60 s after that", async () => {
  assert.deepEqual((await find(["127.0.0.1:1"])).clock.due(), []);
  assert.deepEqual((await find(["h:1"], { h: ["10.0.0.1"] })).clock.due(), [2_000]);
  assert.deepEqual((await find(["h:1"], { h: ["10.0.0.1"] }, true)).clock.due(), [60_000]);
  assert.deepEqual((await find(() => ["127.0.0.1:1"])).clock.due(), [2_000]);
});

test("a seed that cannot be resolved is reported, and the others are used", async () => {
  const { found, failed } = await find(["nowhere:1", "127.0.0.1:1"]);
  assert.deepEqual([found, failed], [[["127.0.0.1:1"]], ["nowhere:1"]]);
});

test("a seed that fails again and again is reported once, and once more after it had been resolved", async () => {
  const hosts: Record<string, string[]> = {};
  const { failed, clock } = await find(["h:1"], hosts);
  await clock.advance(20_000);
  assert.deepEqual(failed, ["h:1"]);
  hosts["h"] = ["10.0.0.1"];
  await clock.advance(2_000);
  delete hosts["h"];
  await clock.advance(20_000);
  assert.deepEqual(failed, ["h:1", "h:1"]);
});

test("a function that fails is reported, and called again", async () => {
  let calls = 0;
  const seeds = async (): Promise<string[]> => {
    calls += 1;
    if (calls === 1) throw new Error("not yet");
    return ["127.0.0.1:1"];
  };
  const { found, failed, clock } = await find(seeds);
  assert.deepEqual([found, failed], [[], ["seeds()"]]);
  await clock.advance(2_000);
  assert.deepEqual(found, [["127.0.0.1:1"]]);
});

test("seeds above the limit are omitted with one warning, also if one name resolves to them", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  const addresses = Array.from({ length: 257 }, (_, i) => `127.0.${i >> 8}.${i & 255}`);
  await find(["h:1"], { h: addresses.slice(1) });
  assert.equal(warn.mock.callCount(), 0);
  for (const seeds of [["h:1"], () => addresses.map((address) => `${address}:1`)]) {
    warn.mock.resetCalls();
    const { found, clock } = await find(seeds, { h: addresses });
    await clock.advance(10_000);
    assert.deepEqual([found[0]?.length, warn.mock.callCount()], [256, 1]);
    assert.match(String(warn.mock.calls[0]?.arguments[0]), /first 256 of 257 seeds/);
  }
});

test("a stopped finder makes no more look-ups", async () => {
  const { finder, clock } = await find(["h:1"], { h: ["10.0.0.1"] });
  finder.stop();
  assert.deepEqual(clock.due(), []);
});

test("a malformed seed is refused at once", () => {
  for (const seed of ["h", "h:0", "unix:/x", ""]) assert.throws(() => assertSeeds([seed]), TypeError, seed);
});

interface Found {
  readonly finder: SeedResolver;
  readonly clock: FakeClock;
  readonly found: (readonly string[])[];
  readonly failed: string[];
}

async function find(seeds: Seeds, hosts: Record<string, string[]> = {}, joined: boolean = false): Promise<Found> {
  const [clock, found, failed] = [fakeClock(), [] as (readonly string[])[], [] as string[]];
  const finder = new SeedResolver({
    seeds,
    clock,
    lookup: async (host) => hosts[host] ?? Promise.reject(new Error(`no ${host}`)),
    isJoined: () => joined,
    onSeeds: (addresses) => found.push(addresses),
    onFailed: (seed) => failed.push(seed),
  });
  await finder.start();
  return { finder, clock, found, failed };
}
