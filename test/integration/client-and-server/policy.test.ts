// Overrides of a contract's options in `client.service` and `server.handle`. Retries are in guarantees/4-client-policy.ts.
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer as createTcpServer } from "node:net";
import { test } from "node:test";
import {
  createClient,
  createServer,
  type HandleOptions,
  type Interceptor,
  RpcError,
  service,
  type ServiceOptions,
  string,
  struct,
  tcp,
  unary,
} from "pipit";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";

const Text = struct({ text: string });
const Echo = service("Echo", { say: unary(Text, Text) });
const proto = parseProto(
  'syntax = "proto3"; message Text { string text = 1; } service Echo { rpc Say(Text) returns (Text); }',
);

for (const [name, transport] of Object.entries({
  tcp,
  grpc: () => grpc({ proto }),
  http: () => http({ assumeGzip: true }),
})) {
  /** Echoes a large message through a proxy that counts bytes. Returns the directions in which it was compressed. */
  async function compressed(ofClient: ServiceOptions<"say">, ofServer: HandleOptions<"say">): Promise<string[]> {
    const interceptor: Interceptor = (request, next) => (assert.equal(request.method, Echo.methods.say), next(request));
    await using server = createServer()
      .use(interceptor)
      .handle(Echo, { say: (request) => request }, ofServer);
    const { port } = await server.listen({ transport: transport() });
    const bytes = { request: 0, reply: 0 };
    const proxy = createTcpServer((near) => {
      const far = connect(port, "127.0.0.1");
      near
        .on("error", () => far.destroy())
        .on("data", ({ length }) => (bytes.request += length))
        .pipe(far);
      far
        .on("error", () => near.destroy())
        .on("data", ({ length }) => (bytes.reply += length))
        .pipe(near);
    });
    await once(proxy.listen(0, "127.0.0.1").unref(), "listening");
    await using client = createClient({
      target: `127.0.0.1:${(proxy.address() as AddressInfo).port}`,
      transport: transport(),
    });
    const echo = client.use(interceptor).service(Echo, ofClient);
    await echo.say({ text: "" }); // the ends learn that both accept compression
    const text = "a".repeat(50_000);
    assert.deepEqual(await echo.say({ text }), { text });
    proxy.close();
    return Object.entries(bytes).flatMap(([direction, count]) => (count < text.length ? [direction] : []));
  }

  test(`each end chooses whether it compresses, and interceptors see the contract's method [${name}]`, async () => {
    const [on, off] = [{ say: { compress: true } }, { say: { compress: false } }];
    assert.deepEqual(await compressed({ methods: on }, {}), ["request"]);
    assert.deepEqual(await compressed({}, { methods: on }), ["reply"]);
    assert.deepEqual(await compressed({ compress: true }, { compress: true }), ["request", "reply"]);
    assert.deepEqual(await compressed({ compress: true, methods: off }, { compress: true, methods: off }), []);
  });
}

test("a policy with a mistake, or one that sets or removes once, is an error", async () => {
  await using client = createClient({ target: "127.0.0.1:1" });
  for (const [options, message] of [
    [{ idempotency: "once" }, /only the contract can declare "once"/],
    [{ methods: { plain: { idempotency: "once" } } }, /only the contract/],
    [{ methods: { once: { idempotency: "safe" } } }, /cannot override "once" of laws.Probe\/once/],
    [{ idempotency: "Safe" }, /Option idempotency/],
    [{ methods: { Plain: { idempotency: "safe" } } }, /"Plain", which is not a method/],
    [{ methods: { plain: { idempotent: true } } }, /no option "idempotent"/],
    [{ compress: "gzip" }, /Option compress/],
    [{ retry: { attempts: 2 } }, /no option "attempts"/],
    [{ retry: { maxAttempts: 0 } }, /retry.maxAttempts/],
    [{ retry: { codes: ["UNAVAILABLE"] } }, /retry.codes/],
    [{ retry: { codes: "unavailable" } }, /retry.codes/],
  ] as const) {
    assert.throws(() => client.service(Probe, options as never), message);
  }
  await using server = createServer();
  for (const [options, message] of [
    [{ idempotency: "safe" }, /no option "idempotency"/],
    [{ methods: { Say: {} } }, /"Say", which is not a method/],
    [{ methods: { say: { compres: true } } }, /no option "compres"/],
    [{ compress: 1 }, /Option compress/],
  ] as const) {
    assert.throws(() => server.handle(Echo, { say: (request) => request }, options as HandleOptions), message);
  }
});

holdsEverywhere((it) => {
  it("a hedge that fails with a code to retry does not cancel the first attempt", async (world) => {
    const reply = deferred<{ text: string }>();
    let runs = 0;
    const safe = (): unknown => (runs++ === 0 ? reply.promise : Promise.reject(new RpcError("aborted", "Conflict")));
    const client = world.client(await world.listen(world.server().handle(Probe, { safe } as never)));
    const options = { hedge: { initialDelayMs: 5 }, retry: { codes: ["aborted"], maxAttempts: 2 } } as const;
    const call = client.service(Probe, options).safe({ text: "" });
    await world.until(() => runs === 2);
    await world.pass(20);
    reply.resolve({ text: "first" });
    assert.deepEqual(await world.run(call), { text: "first" });
  });

  it("a call is not hedged while it waits for the delay that the server asked for (gRFC A6)", async (world) => {
    const busy = new RpcError("resource_exhausted", "Busy", { retryAfterMs: 30_000 });
    const safe = (): unknown => Promise.reject(busy);
    const client = world.client(await world.listen(world.server().handle(Probe, { safe } as never)));
    const proxy = client.service(Probe, { hedge: { initialDelayMs: 200 }, timeoutMs: 60_000 });
    const end = failure(proxy.safe({ text: "" }));
    await world.until(() => client.stats().calls.retries > 0);
    // On a slow machine, the hedge may have come before the first response.
    const { hedges } = client.stats().calls;
    await world.pass(300);
    assert.equal(client.stats().calls.hedges, hedges);
    await world.run(client.close({ graceMs: 0 }));
    await end;
  });
});
