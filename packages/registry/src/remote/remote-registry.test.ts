import assert from "node:assert/strict";
import { test } from "node:test";
import { fakeClock } from "../../test/fake-clock.ts";
import { openWritable, registrySuite } from "../../test/registry-suite.ts";
import { fakeServer } from "../../test/remote/fake-server.ts";
import { outageSuite } from "../../test/remote/outage-suite.ts";
import { remoteRegistry } from "./remote-registry.ts";

const quiet = { onEvent: () => {} };

registrySuite("remoteRegistry", {
  open: () => {
    const clock = fakeClock();
    return openWritable(remoteRegistry(fakeServer(clock).driver(), { clock }));
  },
});

outageSuite("remoteRegistry", async () => {
  const clock = fakeClock();
  const server = fakeServer(clock);
  return {
    expiryMs: 4_000,
    connect: () => remoteRegistry(server.driver(), { clock, ...quiet }),
    stop: async () => server.setUp(false),
    start: async () => server.setUp(true),
    wipe: async () => server.wipe(),
    deleteEntries: async () => server.deleteEntries(),
    expireSessions: async () => server.expireSessions(),
    setCut: async (isCut) => server.setUp(!isCut),
    pass: (ms) => clock.advance(ms),
    close: async () => {},
  };
});

test("a registry whose server does not answer tells why, until it does", async () => {
  const clock = fakeClock();
  const server = fakeServer(clock);
  server.setUp(false);
  const registry = remoteRegistry(server.driver(), { clock, ...quiet });
  const first = registry.watch("greeter")[Symbol.asyncIterator]().next();
  await clock.advance(1);
  assert.match(registry.unavailableReason?.("greeter") ?? "", /^.+: .+/);
  server.setUp(true);
  await clock.advance(20_000);
  await first;
  assert.equal(registry.unavailableReason?.("greeter"), undefined);
  await registry.close();
});

test("no server is announced at an address that leads each machine to itself", async () => {
  const clock = fakeClock();
  const registry = remoteRegistry(fakeServer(clock).driver(), { clock, ...quiet });
  for (const host of ["0.0.0.0", "::"]) {
    await assert.rejects(registry.register({ id: "a", service: "greeter", host, port: 1 }), /as `advertise` to listen/);
  }
  await registry.close();
});
