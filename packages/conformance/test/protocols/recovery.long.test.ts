import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { seededRandom, simulatedNetwork, virtualClock } from "@pipit/simulation";
import {
  type ClientOptions,
  createClient,
  createServer,
  memoryRegistry,
  serverStream,
  service,
  string,
  struct,
  unary,
} from "pipit";
import { peakEwma } from "pipit/balancer";
import { protocols } from "../support/protocols.ts";
import type { MakeTransport } from "../support/world.ts";

/* Where a client sends its calls after servers have come back. */

const Host = struct({ name: string });
const Hosts = service("recovery.Hosts", {
  find: unary(Host, Host, { idempotency: "safe" }),
  watch: serverStream(Host, Host),
});
const names = ["a", "b", "c"];

/** Three running servers and a client, in virtual time. A server starts at most one call every `spacingMs`. */
async function startFleet(transport: MakeTransport, options?: Partial<ClientOptions>, spacingMs = 0) {
  const clock = virtualClock();
  const random = seededRandom(1);
  const network = simulatedNetwork({ clock, random, latencyMs: 1 });
  const start = async (name: string): Promise<void> => {
    const host = network.host(name);
    host.refuseConnections(false);
    let startMs = 0;
    const server = createServer({ clock: host.clock, random, onError: () => undefined }).handle(Hosts, {
      find() {
        startMs = Math.max(startMs + spacingMs, clock.now());
        return new Promise((resolve) => host.clock.after(startMs + 10 - clock.now(), () => resolve({ name })));
      },
      async *watch(_, { signal }) {
        yield { name };
        await once(signal, "abort");
      },
    });
    await server.listen({ port: 1, transport: transport(host) });
  };
  for (const name of names) await start(name);
  const target = names.map((name) => `${name}:1`);
  const client = createClient({ target, clock, random, transport: transport(network.host("client")), ...options });
  const { find, watch } = client.service(Hosts);
  return {
    clock,
    start,
    crash(this: void, name: string): void {
      network.host(name).crash();
      network.host(name).refuseConnections(true);
    },
    /** Makes 20 calls a second. Returns how many each server answered. */
    async callFor(this: void, seconds: number): Promise<number[]> {
      const replies: string[] = [];
      for (let count = 0; count < 20 * seconds; count++) {
        find({ name: "" }).then(
          ({ name }) => replies.push(name),
          () => undefined,
        );
        await clock.advance(50);
      }
      return countsOf(replies);
    },
    /** Opens streams that stay idle. Returns how many each server got. */
    async subscribe(this: void, count: number): Promise<number[]> {
      const replies: string[] = [];
      while (replies.length < count) {
        const first = await clock.runUntil(watch({ name: "" })[Symbol.asyncIterator]().next());
        assert.ok(first.done !== true);
        replies.push(first.value.name);
      }
      return countsOf(replies);
    },
    [Symbol.asyncDispose]: () => clock.runUntil(client.close({ graceMs: 0 })),
  };
}

function countsOf(replies: readonly string[]): number[] {
  return names.map((name) => replies.filter((reply) => reply === name).length);
}

function assertSpread(counts: readonly number[]): void {
  assert.ok(Math.min(...counts) > Math.max(...counts) / 3, `The servers answered ${counts.join(", ")} calls`);
}

/** Returns each server's replies from 15 to 20 s after an outage. The outlier sweep at 30 s finds only `c` down. */
async function afterBusyOutage(transport: MakeTransport, options?: Partial<ClientOptions>): Promise<number[]> {
  await using fleet = await startFleet(transport, options);
  await fleet.callFor(2);
  names.forEach(fleet.crash);
  await fleet.callFor(22.5);
  for (const name of names) {
    await fleet.callFor(2.5);
    await fleet.start(name);
  }
  await fleet.callFor(15);
  return await fleet.callFor(5);
}

for (const [protocol, { transport, cannot }] of Object.entries(protocols)) {
  test(`a busy client uses all servers within 20 s after a total outage [${protocol}]`, async () => {
    assertSpread(await afterBusyOutage(transport));
  });

  if (cannot.includes("streams")) continue;

  test(`idle streams repel new streams, but no unary calls [${protocol}]`, async () => {
    await using fleet = await startFleet(transport);
    fleet.crash("c");
    await fleet.subscribe(60);
    await fleet.start("c");
    await fleet.clock.advance(20_000);
    const calls = await fleet.callFor(15);
    assert.ok(Math.max(...calls) < 130, `Calls: ${calls.join(", ")}`);
    const streams = await fleet.subscribe(120);
    assert.ok(Math.abs((streams[2] ?? 0) - 60) <= 3, `New streams: ${streams.join(", ")}`);
  });
}

const { transport } = protocols.native;

for (const staggerSeconds of [0, 2]) {
  test(`the first server back is used again after its backlog has timed out [${staggerSeconds} s apart]`, async () => {
    await using fleet = await startFleet(transport, undefined, 70);
    await fleet.callFor(2);
    names.forEach(fleet.crash);
    await fleet.callFor(12);
    for (const name of names) {
      await fleet.callFor(staggerSeconds);
      await fleet.start(name);
    }
    await fleet.callFor(15);
    assertSpread(await fleet.callFor(5));
  });
}

test("an ejection time that the user has set outlasts a total outage", async () => {
  assert.ok((await afterBusyOutage(transport, { ejection: { baseMs: 60_000 } })).includes(0));
});

test("an ejection time that is set on the balancer outlasts a total outage", async () => {
  const counts = await afterBusyOutage(transport, {
    balancer: (context) => peakEwma({ ...context, ejection: { baseMs: 60_000 } }),
  });
  assert.ok(counts.includes(0));
});

test("an endpoint that is out of rotation does not hide a total outage", async () => {
  const target = { registry: memoryRegistry() };
  for (const id of [...names, "d"]) {
    await target.registry.register({ id, service: Hosts.name, host: id, port: 1, weight: id === "d" ? 0 : 1 });
  }
  assertSpread(await afterBusyOutage(transport, { target }));
});

test("the first answer after a long outage ends the backoffs of the other servers", async () => {
  await using fleet = await startFleet(transport);
  names.forEach(fleet.crash);
  await fleet.callFor(1);
  await fleet.clock.advance(600_000);
  await fleet.start("a");
  await fleet.callFor(2);
  for (const name of ["b", "c"]) await fleet.start(name);
  await fleet.callFor(10);
  assertSpread(await fleet.callFor(5));
});

for (const event of ["registers again", "becomes ready"]) {
  test(`an instance that ${event} leaves its backoff, which other changes of the list keep`, async () => {
    const target = { registry: memoryRegistry() };
    const register = (id: string) => target.registry.register({ id, service: Hosts.name, host: id, port: 1 });
    const [, , lease] = await Promise.all(names.map(register));
    await using fleet = await startFleet(transport, { target, connection: { backoff: { factor: 100 } } });
    fleet.crash("c");
    await fleet.callFor(15);
    await fleet.start("c");
    await register("a");
    assert.equal((await fleet.callFor(5))[2], 0);
    if (event === "registers again") await register("c");
    else {
      await lease?.setServing(false);
      await fleet.callFor(1);
      await lease?.setServing(true);
    }
    await fleet.callFor(2);
    assertSpread(await fleet.callFor(5));
  });
}
