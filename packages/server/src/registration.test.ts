import assert from "node:assert/strict";
import { test } from "node:test";
import type { Listener, Registry } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { never } from "../test/support/scripted-server.ts";
import { registerServices, type RegistrationRequest } from "./registration.ts";

/** Registers at a registry whose leases repeat the registration, with generation 5. */
function register(request: Partial<RegistrationRequest>, overrides: object = {}) {
  const clock = virtualClock();
  const registered: Record<string, unknown>[] = [];
  const registry = {
    register: (instance: Record<string, unknown>) => (
      registered.push(instance), { instance: { ...instance, generation: 5 }, setServing: never }
    ),
    ...overrides,
  } as unknown as Registry;
  const listener = { address: "host:1", host: "host", port: 1 } as Listener;
  const defaults = { serverId: "a", services: ["Shop"], isServing: () => true, options: {}, index: 0 };
  const done = registerServices(
    { registry, clock, listener, advertise: undefined, protocols: undefined, ...defaults, ...request },
    [],
  );
  return { clock, registered, done: clock.runUntil(done) };
}

test("a Unix socket is registered under its path, and an advertised port may be a string", async () => {
  for (const [request, host, port] of [
    [{ listener: { address: "unix:/run/a" } as Listener, advertise: { host: "b" } }, "unix:/run/a", 0],
    [{ advertise: { port: "443" } }, "host", 443],
    [{ advertise: { port: "" } }, "host", 1],
  ] as const) {
    const { registered, done } = register(request);
    await done;
    assert.deepEqual([registered[0]?.["host"], registered[0]?.["port"]], [host, port]);
  }
});

test("the registry gets the metadata, the protocols and whether the service is ready, and no timer is left", async () => {
  const metadata = { team: "shop" };
  const { clock, registered, done } = register({ options: { metadata }, protocols: ["grpc"], isServing: () => false });
  await done;
  await clock.advance(0);
  const names = ["metadata", "protocols", "serving", "weight"];
  assert.deepEqual(
    [...names.map((name) => registered[0]?.[name]), clock.waitingCount],
    [metadata, ["grpc"], false, undefined, 0],
  );
});

test("the tag is read back once, from this process's instance, and the watch then ends", async () => {
  const others = [
    { id: "b", generation: 9 },
    { id: "a", generation: 4 },
  ];
  for (const tag of ["canary", undefined]) {
    const signals: AbortSignal[] = [];
    async function* watch(_service: string, { signal }: { signal: AbortSignal }) {
      signals.push(signal);
      yield { instances: others };
      yield { instances: [{ id: "a", generation: 5, tag }] };
    }
    const { clock, done } = register({ options: { tag: "canary" }, services: ["Shop", "Bank"] }, { watch });
    await (tag === undefined ? assert.rejects(done, /dropped the tag/) : done);
    await clock.advance(0);
    assert.deepEqual([signals.map(({ aborted }) => aborted), clock.waitingCount], [[true], 0]);
  }
});

test("a silent registry has 30 s for the registration, and 2 s to list a tagged instance", async () => {
  const unanswered = register({}, { register: never });
  await assert.rejects(unanswered.done, { code: "unavailable" });
  const unlisted = register(
    { options: { tag: "canary" } },
    { watch: () => ({ [Symbol.asyncIterator]: () => ({ next: never }) }) },
  );
  await unlisted.done;
  assert.deepEqual([unanswered.clock.now(), unlisted.clock.now()], [30_000, 2000]);
});
