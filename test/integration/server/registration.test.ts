import assert from "node:assert/strict";
import { test } from "node:test";
import { virtualClock } from "@pipit/simulation";
import type { Lease, Registration } from "@pipit/registry";
import { createClient, createServer, memoryRegistry, type Registry, service, unary } from "pipit";
import { serveAdmin } from "pipit/server/admin";
import { httpHandler } from "pipit/http";
import { memory } from "pipit/testing";
import { Probe as WholeProbe } from "../../../packages/conformance/test/support/contracts.ts";
import { deferred, failure, outcome } from "../../../packages/conformance/test/support/outcome.ts";
import { captureWarnings } from "../../../tooling/warnings.ts";
import { mountable } from "../../../packages/conformance/test/support/mountable.ts";

/** Without the `once` method, for which a registered server needs a reply store. */
const Probe = service(WholeProbe.name, { plain: WholeProbe.methods.plain });

test("the registry gets the address at which the server can be reached, not the one on which it listens", async () => {
  const registry = memoryRegistry();
  await using server = createServer({ registry, id: "one", zone: "north", version: "7", weight: 2 }).handle(
    Probe,
    {} as never,
  );
  await server.listen({ transport: memory(), advertise: { host: "10.1.2.3", port: 443 } });
  const [instance] = (await registry.list(Probe.name)).instances;
  const { id, host, port, zone, version, weight, state } = instance ?? {};
  assert.deepEqual([id, host, port, zone, version, weight, state], ["one", "10.1.2.3", 443, "north", "7", 2, "up"]);
});

test("an empty id and an advertised port of 0, as empty environment variables give them, count as not given", async () => {
  const registry = memoryRegistry();
  await using server = createServer({ registry, id: "" }).handle(Probe, {} as never);
  const { port } = await server.listen({ advertise: { port: Number("") } });
  const [instance] = (await registry.list(Probe.name)).instances;
  assert.deepEqual([instance?.id, instance?.port], [server.id, port]);
  assert.match(server.id, /^[0-9a-f]{16}$/u);
});

test("a server that listens twice is registered with both addresses, and with none after it has closed", async () => {
  const registry = memoryRegistry();
  const server = createServer({ registry, id: "one" }).handle(Probe, {} as never);
  await server.listen({ transport: memory(), advertise: { port: 1 } });
  await server.listen({ transport: memory(), advertise: { port: 2 } });
  const { instances } = await registry.list(Probe.name);
  assert.deepEqual(instances.map(({ id, port }) => `${id}:${port}`).sort(), ["one-1:2", "one:1"]);
  await server.close();
  assert.deepEqual((await registry.list(Probe.name)).instances, []);
});

for (const leaseTag of [undefined, "canary"]) {
  test(`a tagged server does not listen if the registry drops the tag, and its lease has ${leaseTag}`, async () => {
    const inner = memoryRegistry();
    const registry: Registry = {
      ...inner,
      watch: (name, options) => inner.watch(name, options),
      async register(registration) {
        const lease = await inner.register({ ...registration, tag: undefined });
        return Object.create(lease, { instance: { value: { ...lease.instance, tag: leaseTag } } }) as Lease;
      },
    };
    await using canary = createServer({ registry, tag: "canary" }).handle(Probe, {} as never);
    await assert.rejects(canary.listen({ transport: memory() }), /the registry dropped the tag "canary"/);
    assert.deepEqual([canary.stats().addresses, (await inner.list(Probe.name)).instances], [[], []]);
    await using stable = createServer({ registry }).handle(Probe, {} as never);
    await stable.listen({ transport: memory() });
  });
}

test("if the registry does not list a tagged instance, its lease decides whether the server listens", async () => {
  const clock = virtualClock();
  const silent = (): AsyncIterable<never> => ({ [Symbol.asyncIterator]: () => ({ next: never }) });
  for (const watch of [silent, () => assert.fail("Write-only")]) {
    for (const tag of [undefined, "canary"]) {
      const inner = memoryRegistry();
      const registry: Registry = { ...inner, watch, register: (instance) => inner.register({ ...instance, tag }) };
      const server = createServer({ registry, clock, tag: "canary" }).handle(Probe, {} as never);
      const end = await clock.runUntil(outcome(server.listen({ transport: memory() })), { withinMs: 3000 });
      assert.equal("error" in end && end.error.code, tag === undefined && "failed_precondition");
      await clock.runUntil(server.close());
    }
  }
});

const never = (): Promise<never> => new Promise(() => undefined);

test("a server drains and closes in time although its registry never answers", async () => {
  const clock = virtualClock();
  const lease = { update: never, setServing: never, drain: never, release: never };
  const registry = { ...memoryRegistry(), register: () => Promise.resolve(lease) } as unknown as Registry;
  const link = memory();
  const gate = deferred();
  const server = createServer({ registry, clock }).handle(Probe, {
    plain: () => gate.promise.then(() => ({ text: "ended" })),
  });
  await clock.runUntil(server.listen({ transport: link }));
  const client = createClient({ target: link.address, transport: link, clock });
  const running = client.call(Probe.methods.plain, { text: "" });
  await clock.advance(10);
  const closed = server.close();
  await clock.advance(2100);
  const late = await clock.runUntil(failure(client.call(Probe.methods.plain, { text: "" }, { timeoutMs: 100 })));
  assert.equal(server.stats().calls.started, 1, late.message);
  gate.resolve();
  assert.deepEqual(await clock.runUntil(running), { text: "ended" });
  await clock.runUntil(closed, { withinMs: 5000 });
  await clock.runUntil(client.close());
});

test("a server drains and closes in time although the lease of its registry throws instead of rejecting", async () => {
  const clock = virtualClock();
  await using warnings = await captureWarnings();
  const lease = {
    setServing: () => {
      throw new Error("No rotation");
    },
    drain: () => {
      throw new Error("No drain");
    },
    release: () => {
      throw new Error("No release");
    },
  };
  const registry = { ...memoryRegistry(), register: () => Promise.resolve(lease) } as unknown as Registry;
  const server = createServer({ registry, clock }).handle(Probe, {} as never);
  await clock.runUntil(server.listen({ transport: memory() }));
  await clock.runUntil(server.setServing(false));
  await clock.runUntil(server.close());
  assert.equal(server.stats().state, "closed");
  assert.deepEqual(await warnings.messages(), ["No rotation", "No release"]);
});

test("a server that cannot be registered does not listen, and may try again with the same id", async () => {
  const registry = memoryRegistry();
  let fails = true;
  const moody: Registry = {
    ...registry,
    register: (instance: Registration) =>
      fails ? Promise.reject(new Error("The registry is away")) : registry.register(instance),
  };
  const link = memory();
  await using server = createServer({ registry: moody, id: "one" }).handle(Probe, {} as never);
  await assert.rejects(server.listen({ transport: link }), /The registry is away/);
  assert.deepEqual(server.stats().addresses, []);
  fails = false;
  await server.listen({ transport: link });
  assert.deepEqual(
    (await registry.list(Probe.name)).instances.map(({ id }) => id),
    ["one"],
  );
});

test("listen rejects after 30 s if the registry does not answer, and releases a lease that comes too late", async () => {
  const clock = virtualClock();
  const gate = deferred();
  let released = 0;
  const lease = { release: () => Promise.resolve(void released++) };
  const registry = { ...memoryRegistry(), register: () => gate.promise.then(() => lease) } as unknown as Registry;
  const server = createServer({ registry, clock }).handle(Probe, {} as never);
  const refused = failure(server.listen({ transport: memory() }));
  const { code, message } = await clock.runUntil(refused, { withinMs: 31_000 });
  assert.equal(code, "unavailable");
  assert.match(message, /Cannot announce laws\.Probe: registry\.register\(\) timed out after 30000 ms/u);
  assert.deepEqual(server.stats().addresses, []);
  gate.resolve();
  await clock.runUntil(server.close());
  assert.equal(released, 1);
});

const Other = service("laws.Other", { plain: unary() });

for (const [name, release, warned] of [
  ["fails", () => Promise.reject(new Error("Nor can it take anything back")), ["Nor can it take anything back"]],
  ["never ends", never, []],
] as const) {
  test(`listen says why it could not register all services, even if releasing the others ${name}`, async () => {
    const clock = virtualClock();
    await using warnings = await captureWarnings();
    const registry = {
      ...memoryRegistry(),
      register: ({ service }: Registration) =>
        service === Probe.name
          ? Promise.resolve({ release, setServing: never })
          : Promise.reject(new Error("The registry is full")),
    } as unknown as Registry;
    const server = createServer({ registry, clock })
      .handle(Probe, {} as never)
      .handle(Other, {} as never);
    const refused = assert.rejects(server.listen({ transport: memory() }), /^Error: The registry is full$/u);
    await clock.runUntil(refused, { withinMs: 3000 });
    await clock.runUntil(server.close());
    assert.deepEqual(await warnings.messages(), warned);
  });
}

test("a listen that is interrupted by close rejects, and has no other effect", async () => {
  const registry = memoryRegistry();
  const [asked, gate] = [deferred(), deferred()];
  let count = 0;
  const slow: Registry = {
    ...registry,
    async register(instance: Registration) {
      if (++count === 2) {
        asked.resolve();
        await gate.promise;
      }
      return registry.register(instance);
    },
  };
  const link = memory();
  const [started, end] = [deferred(), deferred()];
  const server = createServer({ registry: slow, id: "one" }).handle(Probe, {
    plain: () => (started.resolve(), end.promise.then(() => ({ text: "ended" }))),
  });
  await server.listen({ transport: link });
  await using client = createClient({ target: link.address, transport: link });
  const running = client.call(Probe.methods.plain, { text: "" });
  await started.promise;
  const second = server.listen({ transport: memory() });
  await asked.promise;
  const closed = server.close();
  gate.resolve();
  await assert.rejects(second, /Cannot listen: the server is draining/);
  end.resolve();
  assert.deepEqual(await running, { text: "ended" });
  await closed;
  assert.deepEqual((await registry.list(Probe.name)).instances, []);
});

test("a server that is closed while it binds its address does not register", async (t) => {
  const registry = memoryRegistry();
  const register = t.mock.method(registry, "register");
  const server = createServer({ registry }).handle(Probe, {} as never);
  const listening = assert.rejects(server.listen({ transport: memory() }), /Cannot listen/);
  await Promise.all([server.close(), listening]);
  assert.equal(register.mock.callCount(), 0);
});

test("a service that is added after listen is not registered, and causes one warning", async () => {
  await using warnings = await captureWarnings();
  const registry = memoryRegistry();
  await using server = createServer({ registry });
  await server.listen({ transport: memory() });
  await server.listen({ transport: memory() });
  server.handle(Probe, {} as never);
  const [warning = "", ...others] = await warnings.messages();
  assert.match(warning, /"laws\.Probe" was added after server\.listen\(\).*Call server\.handle\(\) first/);
  assert.deepEqual([others, (await registry.list(Probe.name)).instances], [[], []]);
});

test("a late service causes no warning if it is registered after all, or needs no registration", async () => {
  await using warnings = await captureWarnings();
  const registry = memoryRegistry();
  await using server = createServer(mountable({ registry }));
  const add = (name: string) => server.handle(service(name, Probe.methods), {} as never);
  httpHandler(server);
  add("test.AfterMounting");
  await warnings.messages();
  const listening = server.listen({ transport: memory() });
  add("test.WhileBinding");
  await listening;
  await add("test.BeforeSecondPort").listen({ transport: memory() });
  serveAdmin(server, { token: "a token that is long enough for an operator" });
  for (const name of ["test.AfterMounting", "test.WhileBinding", "test.BeforeSecondPort"])
    assert.notEqual((await registry.list(name)).instances.length, 0, name);

  await using withoutRegistry = createServer();
  await withoutRegistry.listen({ transport: memory() });
  withoutRegistry.handle(Probe, {} as never);
  assert.deepEqual(await warnings.messages(), []);
});
