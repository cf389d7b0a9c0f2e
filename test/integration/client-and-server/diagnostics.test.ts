// Runs in its own process: it observes every call of the process.
import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { RpcError, type ServerCallFinish, type ServerConnectionRefused } from "pipit";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { collect, deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";

interface Event {
  readonly method?: { readonly name: string };
  readonly event?: string;
  readonly code?: string;
  readonly error?: { readonly code: string };
}

const names = [
  "pipit:client:connect",
  "pipit:client:call:start",
  "pipit:client:call:end",
  "pipit:server:call:start",
  "pipit:server:call:end",
];

holdsEverywhere((it) => {
  it("both sides publish the start and end of connections and calls", async (world) => {
    const log: string[] = [];
    const listen = (message: unknown, name: string | symbol): void => {
      const { method, event, code, error } = message as Event;
      log.push([String(name).slice(6), method?.name ?? event, code ?? error?.code].filter(Boolean).join(" "));
    };
    for (const name of names) subscribe(name, listen);
    try {
      const server = world.server().handle(Probe, {
        plain: () => ({ text: "" }),
        safe() {
          throw new RpcError("not_found", "no");
        },
      } as never);
      const client = world.client(await world.listen(server));
      await world.run(client.call(Probe.methods.plain, { text: "" }));
      await world.run(failure(client.call(Probe.methods.safe, { text: "" })));
    } finally {
      for (const name of names) unsubscribe(name, listen);
    }
    assert.deepEqual(log, [
      "client:call:start plain",
      "client:connect ready",
      "server:call:start plain",
      "server:call:end plain",
      "client:call:end plain",
      "client:call:start safe",
      "server:call:start safe",
      "server:call:end safe not_found",
      "client:call:end safe not_found",
    ]);
  });

  it("the end of a call at the server says how long it took there, of a stream as long as it was read", async (world) => {
    const told = deferred<ServerCallFinish>();
    const listen = (message: unknown): void => told.resolve(message as ServerCallFinish);
    subscribe("pipit:server:call:end", listen);
    try {
      const server = world.server().handle(Probe, {
        async *items() {
          yield { text: "" };
          await new Promise<void>((resolve) => void world.clock.after(50, resolve));
        },
      } as never);
      const client = world.client(await world.listen(server));
      await world.run(collect(client.call(Probe.methods.items, { text: "" })));
      const { method, elapsedMs = 0 } = await world.run(told.promise);
      assert.equal(method.name, "items");
      assert.ok(elapsedMs >= 49, `${elapsedMs}`);
    } finally {
      unsubscribe("pipit:server:call:end", listen);
    }
  });

  it("a connection that authenticate refuses, or does not answer in time, is published with the reason", async (world) => {
    const told: [boolean, string][] = [];
    const listen = (message: unknown): void => {
      const { peer, error } = message as ServerConnectionRefused;
      told.push([peer.address.length > 0, (error as Error).message]);
    };
    const refused = "pipit:server:connection:refused";
    subscribe(refused, listen);
    try {
      const answers = [
        () => Promise.reject(new Error("who?")),
        () => assert.fail("no one"),
        () => new Promise(() => {}),
      ];
      for (const authenticate of answers) {
        const server = world.server({ authenticate, limits: { handshakeTimeoutMs: 40 } }).handle(Probe, {} as never);
        const client = world.client(await world.listen(server));
        const error = await world.run(failure(client.call(Probe.methods.plain, { text: "" })));
        assert.equal(error.code, "unavailable");
      }
    } finally {
      unsubscribe(refused, listen);
    }
    const reasons = [...new Set(told.map(([hasAddress, reason]) => `${hasAddress} ${reason}`))];
    assert.deepEqual(reasons, ["true who?", "true no one", "true authenticate() timed out"]);
  });
});
