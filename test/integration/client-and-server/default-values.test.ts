// Setting an option to its documented default changes nothing. test/stress/options/every-default.long.test.ts tries
// every option in ordinary use; these rows need a situation of their own.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type ClientOptions,
  createClient,
  createServer,
  dnsRegistry,
  RpcError,
  service,
  type ServiceOptions,
  string,
  unary,
} from "pipit";
import { createInstance, remoteRegistry, type WatchListener } from "pipit/registry/driver";
import { createTransport, fakeClock, seededRandom, simulatedNetwork } from "pipit/testing";
import { fakeResolver } from "../../../packages/registry/test/fake-resolver.ts";
import { warningsOf } from "../../../tooling/warnings.ts";

interface Row {
  readonly option: string;
  readonly documented: number;
  /** A value that does change the observation, which shows that the row observes the option. */
  readonly other: number;
  readonly observe: (value: number | undefined) => unknown;
}

const rows: readonly Row[] = [
  {
    option: "limits.maxMetadataBytes of a native client",
    documented: 8_192,
    other: 16_384,
    observe: (maxMetadataBytes) => firstCallMs({ limits: { maxMetadataBytes } }),
  },
  { option: "maxInstances of dnsRegistry", documented: 1_000, other: 999, observe: dnsWarnings },
  { option: "maxInstances of a registry with a server", documented: 10_000, other: 9_999, observe: remoteWarnings },
  {
    option: "concurrency.maxWaitMs of a second proxy",
    documented: 1_000,
    other: 999,
    observe: (maxWaitMs) =>
      attemptsOfTwoProxies(
        { concurrency: { max: 1, maxQueued: 0 } },
        { concurrency: { max: 1, maxQueued: 0, maxWaitMs } },
      ),
  },
  {
    option: "retry.budget.windowMs of a second proxy",
    documented: 10_000,
    other: 10_001,
    observe: (windowMs) =>
      attemptsOfTwoProxies(
        { retry: { budget: { ratio: 0, perSecond: 0.1 } } },
        { retry: { budget: { ratio: 0, perSecond: 0.1, windowMs } } },
      ),
  },
];

for (const { option, documented, other, observe } of rows) {
  test(`setting ${option} to ${documented} changes nothing`, async () => {
    const absent = await observe(undefined);
    assert.deepEqual(await observe(documented), absent);
    assert.notDeepEqual(await observe(other), absent);
  });
}

const Echo = service("defaults.Echo", { say: unary(string, string) });

/** Returns the virtual time that a client's first call takes, on a network with a latency of 10 ms. */
async function firstCallMs(options: Partial<ClientOptions>): Promise<number> {
  const clock = fakeClock();
  const network = simulatedNetwork({ clock, latencyMs: 10 });
  const server = createServer({ clock }).handle(Echo, { say: (text) => text });
  await server.listen({ port: 1, transport: createTransport(network.host("server")) });
  const transport = createTransport(network.host("client"));
  const client = createClient({ target: "server:1", transport, clock, random: seededRandom(1), ...options });
  try {
    const startMs = clock.now();
    assert.equal(await clock.runUntil(client.service(Echo).say("a")), "a");
    return clock.now() - startMs;
  } finally {
    await clock.runUntil(Promise.all([client.close(), server.close()]));
  }
}

/** Returns how many attempts reach a failing handler, if each of two proxies of one client makes a call. */
async function attemptsOfTwoProxies(...proxies: readonly ServiceOptions<"say">[]): Promise<number> {
  const clock = fakeClock();
  const network = simulatedNetwork({ clock });
  let attempts = 0;
  const server = createServer({ clock }).handle(Echo, {
    say() {
      attempts++;
      throw new RpcError("unavailable", "Down");
    },
  });
  await server.listen({ port: 1, transport: createTransport(network.host("server")) });
  const transport = createTransport(network.host("client"));
  const client = createClient({ target: "server:1", transport, clock, random: seededRandom(1) });
  const calls = proxies.map((options) => client.service(Echo, { idempotency: "safe", ...options }).say("a"));
  await clock.runUntil(Promise.allSettled(calls));
  await clock.runUntil(Promise.all([client.close(), server.close()]));
  return attempts;
}

function hosts(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `10.0.${index >> 8}.${index & 255}`);
}

function dnsWarnings(maxInstances: number | undefined): Promise<string[]> {
  return warningsOf(async () => {
    const resolver = fakeResolver();
    resolver.v4.set("quotes", hosts(1_001));
    const registry = dnsRegistry({ resolver, maxInstances });
    await registry.list("quotes:1");
    await registry.close();
  });
}

function remoteWarnings(maxInstances: number | undefined): Promise<string[]> {
  return warningsOf(async () => {
    const entries = hosts(10_001).map((host) => ({
      instance: createInstance({ id: host, service: "quotes", host, port: 1 }),
      draining: false,
      owner: "",
    }));
    const watch = (_service: string, listener: WatchListener): Promise<void> => {
      listener.onEntries(entries);
      return new Promise(() => {});
    };
    const registry = remoteRegistry({ server: "a mock", ttlMs: 0, watch, close() {} }, { maxInstances });
    await registry.list("quotes");
    await registry.close();
  });
}
