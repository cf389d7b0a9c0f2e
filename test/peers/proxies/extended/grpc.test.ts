// Pipit and grpc-js behind nginx, HAProxy and Traefik, and Pipit against Go's net/http server.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  grpcJs,
  type Implementation,
  pipit,
  type Routing,
  type Server,
} from "../../../../packages/grpc/peers/differential/implementations.ts";
import { kinds } from "../../../../packages/grpc/peers/differential/workload.ts";
import { startPeer } from "../../../../packages/grpc/peers/peer-process.ts";
import { startWindowRelay } from "../../../../packages/grpc/peers/window-relay.ts";
import { until } from "../../../../tooling/until.ts";
import { backend, checkedCall, Load, polling } from "../../../../packages/grpc/peers/proxies/load.ts";
import { type ProxyName, proxyNames, ReverseProxy } from "../../../../packages/grpc/peers/proxies/proxies.ts";

const byHost: Routing = { host: "orders.example" };
const byPath: Routing = { host: "api.example", pathPrefix: "/stock" };

/** Starts a proxy and four backends: 0 and 1 serve the orders, 2 the stock, and 3 is spare. */
async function deploy(name: ProxyName, clientSide: Implementation, serverSide: Implementation) {
  /** By backend, what the handler of its next request awaits. */
  const holds = new Map<number, () => Promise<void>>();
  const runHold = (id: number): Promise<void> | undefined => {
    const hold = holds.get(id);
    holds.delete(id);
    return hold?.();
  };
  const servers = await Promise.all([0, 1, 2, 3].map((id) => serverSide.serve(backend(id, () => runHold(id)))));
  const ports = servers.map(({ port }) => port);
  const proxy = await ReverseProxy.start(name, ports);
  const closeables: { close(): unknown }[] = [];
  /** A plaintext client, and a TLS client. */
  const connect = (routing: Routing) => {
    const clients = [
      clientSide.connect(proxy.ports.plain, routing),
      clientSide.connect(proxy.ports.tls, { ...routing, ca: proxy.certificate }),
    ];
    closeables.push(...clients);
    return clients;
  };
  const dispose = async (): Promise<void> => {
    await Promise.all([...closeables, ...servers].map(async (one) => await one.close()));
    await proxy[Symbol.asyncDispose]();
  };
  try {
    for (const client of connect(byPath)) await until(async () => (await checkedCall(client, "unary")) === 2, polling);
  } catch (cause) {
    await dispose();
    throw new Error(`${name} did not start: ${proxy.log}`, { cause });
  }
  return { proxy, servers, ports, connect, serverSide, holds, [Symbol.asyncDispose]: dispose };
}

type Deployment = Awaited<ReturnType<typeof deploy>>;

const disruptions: Readonly<Record<string, (deployment: Deployment, load: Load) => Promise<void>>> = {
  async "a reload"({ proxy, ports }, load) {
    for (const first of [3, 0, 3]) {
      load.backends.delete(first);
      proxy.reload(ports.with(0, ports[first] as number));
      await until(() => load.backends.has(first), polling);
      await load.pass(200);
    }
  },
  async "a rolling restart of the backends"({ servers, ports, serverSide, holds }, load) {
    for (const i of [0, 1]) {
      // The server stops while it has a call to lose, which stays open until many others have ended.
      let drained: Promise<unknown> | undefined;
      holds.set(i, () => {
        drained = (servers[i] as Server).drain();
        return load.pass(50);
      });
      await until(() => drained !== undefined, polling);
      await drained;
      await load.pass(50);
      servers[i] = await serverSide.serve(backend(10 + i), ports[i]);
      await until(() => load.backends.has(10 + i), polling);
    }
  },
};

const pairs = [
  [grpcJs, grpcJs],
  [pipit, pipit],
  [pipit, grpcJs],
  [grpcJs, pipit],
] as const;

for (const name of proxyNames) {
  for (const [client, server] of pairs) {
    test(`${name}: ${client.name} calls ${server.name} by host and by path, with and without TLS`, async () => {
      await using deployment = await deploy(name, client, server);
      for (const [routing, backends] of [
        [byHost, [0, 1]],
        [byPath, [2]],
      ] as const) {
        for (const one of deployment.connect(routing)) {
          const calls = kinds.flatMap((kind) => [0, 100, 1000].map((bytes) => checkedCall(one, kind, bytes)));
          assert.deepEqual(new Set(await Promise.all(calls)), new Set(backends));
          // Large messages in both directions at once deadlock HAProxy 2.6, with grpc-js too.
          for (const kind of kinds) if (name !== "HAProxy" || kind !== "bidi") await checkedCall(one, kind, 300_000);
        }
      }
      assert.doesNotMatch(deployment.proxy.log, /frame/i);
    });
  }

  for (const side of ["client", "server"] as const) {
    test(`${name}: calls succeed while a distant Pipit ${side} changes its initial window`, async (t) => {
      const windows: number[] = [];
      const reach = async (port: number, isDistant: boolean): Promise<number> =>
        isDistant ? await startWindowRelay(port, 200, side, (bytes) => windows.push(bytes)) : port;
      const server = await pipit.serve(backend(0));
      t.after(() => server.close());
      const port = await reach(server.port, side === "server");
      await using proxy = await ReverseProxy.start(name, [port, port, port]);
      const client = pipit.connect(await reach(proxy.ports.plain, side === "client"), byPath);
      t.after(() => client.close());
      await until(async () => (await checkedCall(client, "unary")) === 0, polling);

      const kind = side === "client" ? "serverStream" : "clientStream";
      for (let calls = 0; calls < 20 && windows.length === 0; calls++) await checkedCall(client, kind, 1_000_000);
      assert.notEqual(windows.length, 0, "The window was never raised");
      // A burst of streams on one connection lowers the window again, which makes that of the first stream negative.
      await Promise.all(Array.from({ length: 24 }, (_, i) => checkedCall(client, kind, i === 0 ? 1_000_000 : 100_000)));
      await checkedCall(client, "unary", 3_000_000);
      t.diagnostic(`initial windows: ${windows.join(", ")}`);
      assert.doesNotMatch(proxy.log, /frame|flow control/i);
    });
  }

  for (const [what, disrupt] of Object.entries(disruptions)) {
    for (const [client, server] of pairs.filter((pair) => pair.includes(pipit))) {
      const outcome =
        server === pipit || what === "a reload" ? "loses no accepted call" : "gets no wrong result and never hangs";
      test(`${name}: in ${what}, ${client.name} calling ${server.name} ${outcome}`, async (t) => {
        await using deployment = await deploy(name, client, server);
        const load = new Load(deployment.connect(byHost));
        try {
          await load.pass(100);
          await disrupt(deployment, load);
        } finally {
          await load.stop();
        }
        const messages = [...new Set(load.failures.map(({ message }) => message.replace(/ \(peers\..*/, "")))];
        t.diagnostic(`${load.calls} ok, ${load.failures.length} failed ${messages.join("; ")}`);
        if (server === pipit && load.failures.length > 0) t.diagnostic(deployment.proxy.log);
        // A call may fail, but it never hangs or has a wrong result.
        assert.doesNotMatch(load.failures.join("\n"), /AssertionError|deadline/i);
        if (what === "a reload") assert.deepEqual(load.failures, []);
        // A grpc-js server loses calls by chance as it stops, also those of its own client.
        if (server !== pipit) return;
        assert.deepEqual(load.acceptedFailures, []);
        // A closing port resets the connections in its listen backlog. The server itself must not reject a call.
        for (const { message } of load.failures) assert.match(message, /\b50[023]\b/);
        // Each of the two restarts can cost the calls that are open: two of each kind on both clients.
        assert.ok(load.failures.length <= 2 * 2 * 2 * kinds.length, `${load.failures.length} calls failed`);
        assert.doesNotMatch(deployment.proxy.log, /upstream (sent goaway|rejected)/);
      });
    }
  }
}

test("600 new connections to Go's net/http server each open with a request stream, and none hangs", async () => {
  using server = await startPeer("go", ["run", "proxies/net-http.go"]);
  const open = async (id: number): Promise<void> => {
    const client = pipit.connect(Number(server.address.split(":")[1]));
    function* requests() {
      for (let i = 0; i < 3; i++) yield { id, data: Uint8Array.of(i) };
    }
    try {
      const ids: number[] = [];
      for await (const reply of client.call(id % 2 === 0 ? "clientStream" : "bidi", requests())) ids.push(reply.id);
      assert.deepEqual(ids, [id]);
    } finally {
      await client.close();
    }
  };
  for (let first = 0; first < 600; first += 20)
    await Promise.all(Array.from({ length: 20 }, (_, i) => open(first + i)));
});
