// Runs in its own process: it observes every call of the process, and replaces `console.log`.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { beforeEach, describe, mock, test, type TestContext } from "node:test";
import { stripVTControlCharacters } from "node:util";
import {
  type CallEnd,
  type CallLogOptions,
  callLog,
  createServer,
  observeProcess,
  oneway,
  resumeStream,
  RpcError,
  serverStream,
  service,
  unary,
} from "pipit";
import { createFetchClient } from "pipit/http/client";
import * as z from "zod";
import { freePort } from "../../../tooling/free-port.ts";
import { until } from "../../../tooling/until.ts";
import { connect, listenForPages } from "../../recipes/support.ts";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { overEveryTransport } from "../../../packages/conformance/test/support/every-transport.ts";
import { collect, deferred, failure } from "../../../packages/conformance/test/support/outcome.ts";
import { protocols } from "../../../packages/conformance/test/support/protocols.ts";
import { type Guarantee, holdsOver } from "../../../packages/conformance/test/support/suite.ts";
import type { World } from "../../../packages/conformance/test/support/world.ts";

const consoleLog = mock.method(console, "log", () => undefined).mock;
beforeEach(() => consoleLog.resetCalls());

function printed(): string[] {
  return consoleLog.calls.map((call) => String(call.arguments[0]));
}

/** The printed lines without colors, durations and padding. They are sorted, since the two sides end in any order. */
function lines(): string[] {
  const plain = printed().map((line) => stripVTControlCharacters(line));
  return plain.map((line) => line.replace(/ +\d+\.\d ms/, "").replace(/ +/g, " ")).sort();
}

function onBothSides(...calls: string[]): string[] {
  return calls.flatMap((call) => [`-> ${call}`, `<- ${call}`]).sort();
}

/** Makes calls while the process logs, and asserts that they print exactly these lines. */
async function assertLogs(world: World, expected: readonly string[], makeCalls: () => Promise<void>): Promise<void> {
  const stop = observeProcess(callLog());
  try {
    await world.run(makeCalls());
    await world.until(() => printed().length >= expected.length);
    assert.deepEqual(lines(), expected.toSorted());
  } finally {
    stop();
  }
}

const secret = { text: "secret" };

const logsEveryCall: Guarantee = (it) => {
  it("unary and one-way calls are logged on both sides, without their values", async (world) => {
    // Not every protocol carries an idempotency key.
    const server = world.server({ strict: { except: ["once-key"] } }).handle(Probe, {
      plain: (request: object) => request,
      once: () => Promise.reject(new RpcError("not_found", "No secret")),
      declared: () => Promise.reject(new RpcError("not_found", "No secret", { error: "notFound", data: { id: 7 } })),
      note() {},
    } as never);
    const probe = world.client(await world.listen(server)).service(Probe);
    const calls = ["plain ok", "once not_found", "declared not_found notFound", "note ok"];
    await assertLogs(world, onBothSides(...calls.map((call) => `laws.Probe/${call}`)), async () => {
      await probe.plain(secret);
      await failure(probe.once(secret));
      await failure(probe.declared(secret));
      await probe.note(secret);
    });
  });

  it("a stream is logged once, when it ends or is cancelled", { needs: ["streams"] }, async (world) => {
    const server = world.server().handle(Probe, {
      async *items(request: object, { signal }: { signal: AbortSignal }) {
        yield request;
        await once(signal, "abort");
      },
      sum: async (requests: AsyncIterable<object>) => (await collect(requests)).items[0],
      chat: (requests: AsyncIterable<object>) => requests,
    } as never);
    const probe = world.client(await world.listen(server)).service(Probe);
    // A caller that stops reading gets no error, but its server sees a cancellation.
    const leftEarly = ["-> laws.Probe/items ok", "<- laws.Probe/items cancelled"];
    const expected = [...onBothSides("laws.Probe/sum ok", "laws.Probe/chat ok"), ...leftEarly];
    await assertLogs(world, expected, async () => {
      await probe.sum([secret, secret]);
      await collect(probe.chat([secret, secret]));
      for await (const _ of probe.items(secret)) break;
    });
  });

  it("a server logs each attempt, and a client the whole call", { needs: ["retries"] }, async (world) => {
    const server = world.server().handle(Probe, {
      safe(request: object, { attempt }: { attempt: number }) {
        if (attempt === 1) throw new RpcError("unavailable", "Try again");
        return request;
      },
    } as never);
    const probe = world.client(await world.listen(server)).service(Probe);
    const expected = ["<- laws.Probe/safe unavailable", ...onBothSides("laws.Probe/safe ok attempt 2")];
    await assertLogs(world, expected, async () => void (await probe.safe(secret)));
  });

  it("unauthenticated and shed calls are logged, although no handler runs", async (world) => {
    const [started, finish] = [deferred(), deferred<object>()];
    let user: string | undefined;
    const options = { identify: () => user, maxConcurrentCalls: 1, maxQueuedCalls: 0, overloadProtection: false };
    const server = world.server(options as never).handle(Probe, {
      plain() {
        started.resolve();
        return finish.promise;
      },
    } as never);
    const probe = world.client(await world.listen(server), { retries: false }).service(Probe);
    const codes = ["unauthenticated", "resource_exhausted", "ok"];
    await assertLogs(world, onBothSides(...codes.map((code) => `laws.Probe/plain ${code}`)), async () => {
      await failure(probe.plain(secret));
      user = "ada";
      const running = probe.plain(secret);
      await started.promise;
      await failure(probe.plain(secret));
      finish.resolve(secret);
      await running;
    });
  });

  it("a call of an unknown method is logged", async (world) => {
    const address = await world.listen(world.server({ observer: callLog() }));
    await world.run(failure(world.client(address).call(Probe.methods.plain, secret)));
    assert.match(lines().join("\n"), /^<- \? unimplemented .*plain.*$/i);
  });
};

for (const [name, protocol] of Object.entries(protocols)) {
  describe(`over ${name}`, () => holdsOver(protocol, [logsEveryCall], ["memory"]));
}

const Shop = service("log.Shop", {
  find: unary(z.object({ name: z.string().min(3).regex(/^\D/, "1 is no name") }), z.string()),
  count: unary(z.record(z.string(), z.number().int().min(0)), z.void()),
  watch: serverStream(z.number().int(), z.number().int()),
  note: oneway(z.string()),
});

const handlers = {
  find({ name }: { name: string }): string {
    if (name === "bug") throw new Error("secret");
    if (name !== "tea") throw new RpcError("not_found", `No ${name}`);
    return name;
  },
  count() {},
  *watch(from: number) {
    yield from;
    if (from === 0) throw new RpcError("unavailable", "Restarting");
  },
  note() {},
};

/** A logged server, and a logged fetch client of it. */
async function start(t: TestContext, options?: CallLogOptions) {
  const log = callLog(options);
  const url = await listenForPages(t, createServer({ observer: log, onError() {} }).handle(Shop, handlers));
  const unlogged = createFetchClient(Shop, { url, timeoutMs: 60_000 });
  return { url, unlogged, shop: log.wrap(unlogged) };
}

test("a server names the invalid field once, over UDP and WebSockets too", async () => {
  await overEveryTransport({ contract: Shop, handlers, options: { observer: callLog() } }, async (shop, transport) => {
    consoleLog.resetCalls();
    await failure(shop["find"]?.({ name: "1" }) as never);
    await until(() => printed().length > 0);
    assert.deepEqual(lines(), ["<- log.Shop/find invalid_argument invalid name"], transport);
  });
});

test("a wrapped fetch client prints the lines that its server prints", async (t) => {
  const { shop } = await start(t);
  assert.equal(await shop.find({ name: "tea" }), "tea");
  await failure(shop.find({ name: "1" }));
  await failure(shop.find({ name: "secret" }));
  const [errorId] = /error id \w+/.exec((await failure(shop.find({ name: "bug" }))).message) ?? [];
  await collect(shop.watch(1));
  await shop.note("secret");
  const failures = ["invalid_argument invalid name", "not_found", `internal ${errorId}`].map((end) => `find ${end}`);
  const expected = onBothSides(...["find ok", "watch ok", "note ok", ...failures].map((call) => `log.Shop/${call}`));
  await until(() => printed().length >= expected.length);
  assert.deepEqual(lines(), expected);
});

test("a wrapped client keeps the caller's options, and the original client logs nothing", async (t) => {
  const { url, shop, unlogged } = await start(t);
  const ends: CallEnd[] = [];
  await unlogged.find({ name: "tea" });
  await shop.find({ name: "tea" }, { onEnd: (end) => ends.push(end) });
  assert.equal(ends.length, 1);
  await failure(shop.find({ name: "tea" }, new Request(url, { signal: AbortSignal.abort() })));
  assert.deepEqual(
    lines().filter((line) => line.startsWith("->")),
    ["-> log.Shop/find cancelled", "-> log.Shop/find ok"],
  );
});

test("resumeStream over a wrapped client logs each call", async (t) => {
  const { shop } = await start(t);
  const numbers = resumeStream(shop.watch, (last) => (last === undefined ? 0 : last + 1), { backoff: { baseMs: 1 } });
  assert.deepEqual(await collect(numbers), { items: [0, 1], error: undefined });
  await until(() => printed().length >= 4);
  assert.deepEqual(lines(), onBothSides("log.Shop/watch unavailable", "log.Shop/watch ok"));
});

test("a client names a refused connection and a proxy's status, but does not quote the proxy's page", async (t) => {
  const proxy = createHttpServer((_, response) => {
    response.writeHead(503, { "content-type": "text/plain" }).end("No upstream for secret");
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  t.after(() => proxy.close());
  const closedPort = await freePort();
  for (const port of [(proxy.address() as AddressInfo).port, closedPort]) {
    await failure(
      callLog()
        .wrap(createFetchClient(Shop, { url: `http://127.0.0.1:${port}` }))
        .count({}),
    );
  }
  await failure(connect(t, `127.0.0.1:${closedPort}`, { observer: callLog(), retries: false }).service(Shop).count({}));
  assert.deepEqual(
    lines(),
    ["ECONNREFUSED", "ECONNREFUSED", "HTTP status 503"].map((cause) => `-> log.Shop/count unavailable ${cause}`),
  );
});

test("errorText adds the messages of handlers and validators", async (t) => {
  const { shop } = await start(t, { errorText: true });
  await failure(shop.find({ name: "cup" }));
  await failure(shop.find({ name: "123" }));
  await until(() => printed().length >= 4);
  assert.deepEqual(
    lines(),
    onBothSides("log.Shop/find not_found No cup", "log.Shop/find invalid_argument invalid name: 1 is no name"),
  );
});

test("a caller's text cannot start a line, control a terminal or reorder the text", async (t) => {
  const { url, shop } = await start(t, { errorText: true });
  // Line breaks, backspace, ESC, the C1 controls CSI and NEL, bidirectional controls, and spaces up to the next row.
  const text = `a\n\r\u2028\u2029\b\x1b[2J\x9b2J\x85\u202e\u2066\u061c${" ".repeat(40)}<- forged`;
  await failure(shop.find({ name: text }));
  await failure(shop.count({ [text]: -1 }));
  const headers = { "content-type": "application/json" };
  await fetch(`${url}/log.Shop/${encodeURIComponent(text)}`, { method: "POST", headers, body: "{}" });
  await until(() => printed().length >= 5);
  for (const line of printed()) assert.match(line, /^(?!.*  <- forged)[ -~…]+$/);
  const escaped = String.raw`a\u000a\u000d\u2028\u2029\u0008\u001b[2J\u009b2J\u0085\u202e\u2066\u061c <- forged`;
  assert.ok(lines().includes(`<- log.Shop/find not_found No ${escaped}`), lines().join("\n"));
});

test("a line is the only argument of console.log, which then interprets no % directive", async (t) => {
  const { shop } = await start(t);
  await failure(shop.count({ "%c%s%o": -1 }));
  await until(() => printed().length >= 2);
  assert.deepEqual(lines(), onBothSides("log.Shop/count invalid_argument invalid %c%s%o"));
  for (const call of consoleLog.calls) assert.equal(call.arguments.length, 1);
});

test("long text is truncated, also if only its escapes make it long", async (t) => {
  const { shop } = await start(t, { errorText: true });
  await failure(shop.find({ name: "x".repeat(1000) }));
  await failure(shop.find({ name: "\n".repeat(100) }));
  await until(() => printed().length >= 4);
  for (const line of printed()) assert.match(line, / ms {2}No .{297}…$/);
});

test("columns are aligned, and only a terminal with colors gets them", (t) => {
  t.after(() => Reflect.deleteProperty(process.stdout, "hasColors"));
  const end = { method: Shop.methods.find, elapsedMs: 502.14, attempt: 3 };
  for (const hasColors of [false, true]) {
    process.stdout.hasColors = () => hasColors;
    callLog()
      .clientCall?.(end as never)
      ?.onEnd?.(end as never, undefined);
  }
  assert.deepEqual(printed(), [
    "-> log.Shop/find              ok                   502.1 ms  attempt 3",
    "-> log.Shop/find              \x1b[32mok                 \x1b[0m  502.1 ms  attempt 3",
  ]);
});

test("an unknown option is refused", () => {
  assert.throws(() => callLog({ errorTexts: true } as never), TypeError);
});
