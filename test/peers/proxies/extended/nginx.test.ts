// The full client and two servers, with nginx as an HTTP/1.1 load balancer between them.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient } from "@pipit/client";
import { string, struct, u32 } from "@pipit/codec";
import { channel, clientStream, serverStream, service, unary } from "@pipit/core";
import { http } from "@pipit/http";
import { createServer } from "@pipit/server";
import { until } from "../../../../tooling/until.ts";
import { polling } from "../../../../packages/grpc/peers/proxies/load.ts";
import { ReverseProxy } from "../../../../packages/grpc/peers/proxies/proxies.ts";

const Text = struct({ text: string });
const Shop = service("proxies.Shop", {
  echo: unary(Text, struct({ text: string, backend: u32 }), { errors: { soldOut: Text } }),
  watch: serverStream(Text, Text),
  count: clientStream(Text, u32),
});

/** Starts nginx and its backends. The items of `watch` come from `feed`, and its handler's signal is in `signals`. */
async function deploy() {
  const feed = channel<{ text: string }>();
  const signals: AbortSignal[] = [];
  const serve = async (backend: number) => {
    const server = createServer().handle(Shop, {
      echo({ text }, { metadata, trailers, error }) {
        trailers.set("seen", metadata.text("x-user") ?? "");
        if (text === "") throw error("soldOut", { text: "all" });
        return { text, backend };
      },
      watch: (_, { signal }) => (signals.push(signal), feed),
      async count(requests) {
        let length = 0;
        for await (const { text } of requests) length += text.length;
        return length;
      },
    });
    return { server, port: (await server.listen({ transport: http() })).port };
  };
  const backends = [await serve(0), await serve(1)];
  const proxy = await ReverseProxy.start(
    "HTTP/1.1 load balancer",
    backends.map(({ port }) => port),
  );
  const options = { defaults: { timeoutMs: 60_000, waitForReady: true } };
  const tls = { ca: proxy.certificate, serverName: "api.example" };
  const clients = [
    createClient({ target: `http://127.0.0.1:${proxy.ports.plain}/rpc`, transport: http(), ...options }),
    createClient({ target: `https://127.0.0.1:${proxy.ports.tls}/rpc`, transport: http({ tls }), ...options }),
  ] as const;
  const dispose = async (): Promise<void> => {
    await Promise.all([...clients, ...backends.map(({ server }) => server)].map((one) => one.close({ graceMs: 0 })));
    await proxy[Symbol.asyncDispose]();
  };
  const [plain, secure] = [clients[0].service(Shop), clients[1].service(Shop)];
  return { plain, secure, backends, feed, signals, [Symbol.asyncDispose]: dispose };
}

test("nginx balances calls, with metadata, declared errors, large messages and request streams, also over TLS", async () => {
  await using deployment = await deploy();
  for (const { echo, count } of [deployment.plain, deployment.secure]) {
    const texts = Array.from({ length: 100 }, (_, i) => "x".repeat(1 + i ** 3));
    const replies = await Promise.all(texts.map((text) => echo({ text })));
    assert.ok(replies.every(({ text }, i) => text === texts[i]));
    assert.deepEqual(new Set(replies.map(({ backend }) => backend)), new Set([0, 1]));
    let seen: string | undefined;
    const call = echo(
      { text: "" },
      { metadata: { "x-user": "ann" }, onEnd: ({ trailers }) => (seen = trailers?.text("seen")) },
    );
    await assert.rejects(call, { error: "soldOut", data: { text: "all" }, handled: "yes" });
    assert.equal(seen, "ann");
    assert.equal(await count(texts.map(() => ({ text: "x".repeat(30_000) }))), 3_000_000);
  }
});

test("nginx with gzip passes on each item of a stream before the next exists, and a cancel too", async () => {
  await using deployment = await deploy();
  const { plain, feed, signals } = deployment;
  const items = plain.watch({ text: "" }, { timeoutMs: 60_000 });
  for (const text of ["first", "second", "third"]) {
    const [{ value }] = await Promise.all([items.next(), feed.send({ text })]);
    assert.deepEqual(value, { text });
  }
  await items.return?.();
  await until(() => signals[0]?.aborted === true, polling);
});

test("nginx's error page is unavailable, and a stream that loses its server fails", async () => {
  await using deployment = await deploy();
  const { plain, backends, feed } = deployment;
  const items = plain.watch({ text: "" }, { timeoutMs: 60_000 });
  await Promise.all([items.next(), feed.send({ text: "first" })]);
  await Promise.all(backends.map(({ server }) => server.close({ graceMs: 0 })));
  await assert.rejects(items.next(), { code: "unavailable" });
  await assert.rejects(plain.echo({ text: "x" }), { code: "unavailable", handled: "maybe", message: /status 502/ });
});

for (const name of ["HTTP/1.1 load balancer", "nginx", "HAProxy"] as const) {
  test(`with trustedProxies, a client cannot choose its address, scheme or host [${name}]`, async () => {
    const Caller = service("proxies.Caller", { describe: unary() });
    await using server = createServer().handle(Caller, {
      describe: (_, { peer, authority }) => ({
        address: peer.address,
        secure: peer.secure,
        host: authority?.split(":")[0],
      }),
    });
    const { port } = await server.listen({ transport: http({ trustedProxies: ["127.0.0.1"] }) });
    await using proxy = await ReverseProxy.start(name, [port, port, port]);
    const url = `http://127.0.0.1:${proxy.ports.plain}`;
    const prefix = name === "HTTP/1.1 load balancer" ? "/rpc" : "/stock";
    const httpVersion = prefix === "/rpc" ? "1.1" : "2";
    await using client = createClient({ target: url + prefix, transport: http({ httpVersion }) });
    const metadata = {
      "x-forwarded-for": "203.0.113.7",
      "x-forwarded-proto": "https",
      "x-forwarded-host": "other.example",
    };
    const seen = await client.service(Caller).describe(null, { metadata, waitForReady: true, timeoutMs: 60_000 });
    assert.deepEqual(seen, { address: "127.0.0.1:0", secure: false, host: "127.0.0.1" });
  });
}
