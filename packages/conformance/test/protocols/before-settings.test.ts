// A burst of calls on a new HTTP/2 connection, before the server's SETTINGS.
import assert from "node:assert/strict";
import { test } from "node:test";
import { simulatedNetwork, virtualClock } from "@pipit/simulation";
import { type ClientOptions, createClient, createServer, type RpcError, type ServerOptions } from "pipit";
import { Probe } from "../support/contracts.ts";
import { protocols } from "../support/protocols.ts";
import type { MakeTransport } from "../support/world.ts";

const burstSize = 20;

function scene(transport: MakeTransport) {
  const clock = virtualClock();
  const network = simulatedNetwork({ clock, latencyMs: 10 });
  const arrivalsMs: number[] = [];
  const safe = (request: unknown) => {
    arrivalsMs.push(clock.now());
    return new Promise((resolve) => clock.after(1000, () => resolve(request)));
  };
  return {
    clock,
    network,
    arrivalsMs,
    async serve(name: string, options?: ServerOptions): Promise<string> {
      const host = network.host(name);
      const server = createServer({ clock: host.clock, ...options }).handle(Probe, { safe } as never);
      return `${name}:${(await clock.runUntil(server.listen({ transport: transport(host) }))).port}`;
    },
    /** Returns the distinct outcomes of a burst of calls: "ok", or their errors. */
    async burst(options: ClientOptions): Promise<string[]> {
      const probe = createClient({ clock, transport: transport(network.host("client")), ...options }).service(Probe);
      const call = () =>
        probe.safe({ text: "ok" }, { timeoutMs: 5000 }).then(
          ({ text }) => text,
          ({ code, message }: RpcError) => `${code}: ${message}`,
        );
      return [...new Set(await clock.runUntil(Promise.all(Array.from({ length: burstSize }, call))))];
    },
  };
}

for (const name of ["grpc", "triple", "http2"] as const) {
  const { transport } = protocols[name];

  for (const maxStreams of [1, 8, 1000]) {
    test(`one call precedes the SETTINGS, and all run at once with ${maxStreams} streams each [${name}]`, async () => {
      const { serve, burst, arrivalsMs, clock } = scene(transport);
      const target = await serve("server", { limits: { maxStreams } });
      assert.deepEqual(await burst({ target, retries: false }), ["ok"]);
      assert.equal(arrivalsMs.filter((atMs) => atMs === arrivalsMs[0]).length, 1);
      assert.ok(clock.now() < 2000, "no call waits for another to end");
    });
  }

  test(`calls that wait for the SETTINGS of a frozen server go to another server [${name}]`, async () => {
    const { serve, burst, network } = scene(transport);
    const target = [await serve("frozen"), await serve("healthy")];
    network.host("frozen").freeze();
    assert.deepEqual(await burst({ target }), ["ok"]);
  });

  test(`calls keep waiting for the SETTINGS of the only server while it is stalled [${name}]`, async () => {
    const { serve, burst, network, clock } = scene(transport);
    const target = await serve("server");
    network.host("server").freeze();
    clock.after(3500, () => network.host("server").thaw());
    assert.deepEqual(await burst({ target, retries: false }), ["ok"]);
  });

  test(`calls fail together if the server closes the connection instead of sending SETTINGS [${name}]`, async () => {
    const { burst, network, clock } = scene(transport);
    await network.host("server").listen({ port: 1 }, (stream) => clock.after(20, () => stream.destroy()));
    for (const outcome of await burst({ target: "server:1", retries: false }))
      assert.match(outcome, /^unavailable: .*before sending HTTP\/2 SETTINGS/);
    assert.ok(clock.now() < 200);
  });
}
