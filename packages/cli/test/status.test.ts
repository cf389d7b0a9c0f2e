import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { type TestContext, test } from "node:test";
import { systemClock } from "@pipit/core";
import {
  createClient,
  createServer,
  gossipRegistry,
  RpcError,
  type ServerOptions,
  service,
  string,
  struct,
  unary,
} from "pipit";
import { roundRobin } from "pipit/balancer";
import { Admin, serveAdmin } from "pipit/server/admin";
import { createTransport, fakeClock, seededRandom, simulatedNetwork } from "pipit/testing";
import { describeRefusal, operatorCredentials } from "../src/remote/admin-client.ts";
import { readCommandLine } from "../src/shell/command-line.ts";
import type { StatusRow } from "../src/commands/status-report.ts";
import { statusTable } from "../src/commands/status-table.ts";
import { pipit } from "./pipit.ts";

const Quotes = service("example.Quotes", { price: unary(string, string, { idempotency: "safe" }) });
const Orders = service("example.Orders", { place: unary(string, string) });
const token = "a token of enough characters";
const operator = { PIPIT_ADMIN_TOKEN: token };
const patient = ["--timeout-ms", "60000"];

async function startCluster(t: TestContext) {
  const registry = gossipRegistry({ onEvent: () => undefined });
  const address = `gossip:127.0.0.1:${(await registry.open()).port}`;
  const closing: (() => unknown)[] = [() => registry.close()];
  t.after(async () => {
    for (const close of closing.reverse()) await close();
  });
  async function serve(id: string, options: ServerOptions & { admin?: object | false; fails?: boolean } = {}) {
    const { admin, fails, ...rest } = options;
    const server = createServer({ id, registry, reflection: true, ...rest }).handle(Quotes, {
      price: () => (fails ? Promise.reject(new RpcError("unavailable", "down")) : id),
    });
    if (admin === undefined) serveAdmin(server.handle(Orders, { place: () => id }), { token, log: () => undefined });
    else if (admin !== false) server.handle(Admin, { status: () => admin, offline: () => admin } as never);
    closing.push(() => server.close());
    return { server, address: `127.0.0.1:${(await server.listen()).port}` };
  }
  async function status(args: readonly string[] = patient, environment: Record<string, string> = operator) {
    const { code, out, errors } = await pipit(["status", address, "Quotes", "--json", ...args], "", environment);
    assert.deepEqual([code, errors], [0, ""]);
    return new Map(
      out
        .split("\n")
        .map((line) => JSON.parse(line) as StatusRow)
        .map((row) => [row.id, row]),
    );
  }
  return { registry, address, serve, status, closing };
}

test("status reports tags, rates, latency, callees and ejections", async (t) => {
  const { registry, serve, status, closing } = await startCluster(t);
  const [, bad] = [await serve("good"), await serve("bad", { fails: true }), await serve("new", { tag: "canary" })];
  const client = createClient({
    target: { registry },
    balancer: roundRobin,
    breaker: { failures: 1, openMs: 600_000 },
  });
  closing.push(() => client.close());
  for (let count = 0; count < 4; count++) await client.service(Quotes).price("", { timeoutMs: 60_000 });
  const rows = await status();
  const {
    state,
    callsPerSecond = 0,
    errorsPerSecond,
    p99Ms = 0,
    calls,
    ejections = [],
  } = rows.get("good") as StatusRow;
  assert.deepEqual([state, callsPerSecond > 0, errorsPerSecond, p99Ms > 0], ["serving", true, 0, true]);
  assert.ok(calls?.includes("example.Quotes"));
  const found = ejections.find(({ address }) => address === bad.address);
  assert.deepEqual([found?.target, found?.reason], ["example.Quotes", "consecutive_failures"]);
  const leftMs = Date.parse(found?.until ?? "") - Date.now();
  assert.ok(leftMs > 300_000 && leftMs <= 600_000);
  assert.ok((rows.get("bad")?.errorsPerSecond ?? 0) > 0);
  assert.equal(rows.get("new")?.tag, "canary");
});

test("status tells hanging and refused calls from idleness, also without a registry", async (t) => {
  t.mock.method(process, "emitWarning", () => {});
  // Time stands still, so that no refusal is forgotten.
  const clock = { ...systemClock, now: () => 0 };
  const server = createServer({ id: "a", maxConcurrentCalls: 2, maxQueuedCalls: 0, clock });
  server.handle(Quotes, { price: () => "1" }).handle(Orders, { place: () => new Promise<string>(() => {}) });
  serveAdmin(server, { token });
  const target = `127.0.0.1:${(await server.listen()).port}`;
  const client = createClient({ target, defaults: { timeoutMs: 600_000 }, retries: false });
  t.after(() => client.close({ graceMs: 0 }).then(() => server.close({ graceMs: 0 })));
  const status = (...args: string[]) => pipit(["status", ...args, ...patient], "", operator);
  assert.doesNotMatch((await status(`pipit://${target}`)).out, /refused/);

  const Newer = service(Quotes.name, { price: unary(struct({ sku: string }), string), added: unary(string, string) });
  await assert.rejects(client.service(Newer).price({ sku: "" }), { code: "failed_precondition" });
  await assert.rejects(client.service(Newer).added(""), { code: "unimplemented" });
  await assert.rejects(Promise.race([1, 2, 3].map(() => client.service(Orders).place(""))), /concurrency limit/);
  const { out } = await status(`pipit://${target}`);
  assert.match(out, /Orders\n.* 2 {2}refused [\d.]+ calls\/s: overloaded\n +refused [\d.]+ calls\/s: unknown method/);
  assert.match(out, /Quotes\n.* 0 {2}refused [\d.]+ calls\/s: incompatible contract for price/);
  const row = JSON.parse((await status(target, "Orders", "--json")).out) as StatusRow;
  assert.deepEqual([row.id, row.address, row.inFlight, row.registryState], ["a", target, 2, undefined]);
});

test("status shows the calls that targetLatencyMs rejects", async (t) => {
  let nowMs = 0;
  const server = createServer({ clock: { ...systemClock, now: () => nowMs }, overloadProtection: false });
  const place = (order: string) => (order === "slow" ? String((nowMs += 20)) : new Promise<string>(() => {}));
  serveAdmin(server.handle(Orders, { place }, { targetLatencyMs: 10 }), { token });
  const target = `127.0.0.1:${(await server.listen()).port}`;
  const client = createClient({ target, defaults: { timeoutMs: 600_000 }, retries: false });
  t.after(() => client.close({ graceMs: 0 }).then(() => server.close({ graceMs: 0 })));
  const orders = client.service(Orders);
  // Eight slow calls set the lowest limit, which is three calls.
  for (let count = 0; count < 8; count++) await orders.place("slow");
  await assert.rejects(Promise.race([1, 2, 3, 4].map(() => orders.place("hangs"))), /targetLatencyMs/);
  const { out } = await pipit(["status", `pipit://${target}`, ...patient], "", operator);
  assert.match(out, /Orders\n.* 3 {2}refused [\d.]+ calls\/s: overloaded/);
});

test("an address without a scheme may still be a gossip member", async (t) => {
  const { address, serve } = await startCluster(t);
  await serve("a");
  assert.match((await pipit(["status", address.replace("gossip:", ""), ...patient], "", operator)).out, /serving/);
});

test("an instance without a usable admin service gets a row that says so", async (t) => {
  const { registry, serve, status } = await startCluster(t);
  await serve("guarded");
  await serve("plain", { admin: false });
  await serve("garbled", { admin: { clients: [], services: [{ name: "example.Quotes", state: 7 }] } });
  await serve("other", { admin: { clients: [], services: [] } });
  const gone = await serve("was", { registry: undefined });
  await gone.server.close();
  const place = { service: Quotes.name, host: "127.0.0.1", port: Number(gone.address.split(":")[1]) };
  await registry.register({ ...place, id: "gone" });
  const rows = await status(patient, {});
  assert.match(rows.get("gone")?.problem ?? "", /^no answer: connection refused \(ECONNREFUSED\)$/);
  assert.deepEqual(
    ["guarded", "plain", "garbled", "other"].map((id) => rows.get(id)?.problem),
    [
      "access denied; check PIPIT_ADMIN_TOKEN",
      "no admin service",
      "invalid reply: field state",
      "the server does not have this service",
    ],
  );
});

test("a silent instance gets a row when the timeout ends", async (t) => {
  const { registry, status } = await startCluster(t);
  const silent = createTcpServer((socket) => socket.resume().on("error", () => undefined)).listen(0, "127.0.0.1");
  t.after(() => void silent.close());
  await once(silent, "listening");
  await registry.register({
    id: "silent",
    service: Quotes.name,
    host: "127.0.0.1",
    port: (silent.address() as AddressInfo).port,
  });
  assert.equal((await status(["--timeout-ms", "50"])).get("silent")?.problem, "no answer within 50 ms");
});

test("a registry's entry cannot point the command at another registry", async (t) => {
  const { registry, address, serve, status } = await startCluster(t);
  await serve("real");
  await registry.register({ id: "forged", service: Quotes.name, host: address, port: 0 });
  assert.match((await status()).get("forged")?.problem ?? "", /expected "host:port"/);
  // The command's rejected client was in the server's process, and must not be among those that it reports.
  assert.equal((await status()).get("real")?.state, "serving");
});

test("text from a peer cannot control the terminal, forge a row or fill the screen", async (t) => {
  const { address, serve } = await startCluster(t);
  const evil = `\x1b[2J\x9b\r\n\t\u202e${"x".repeat(2000)}`;
  const endpoint = { address: evil, isEjected: true, ejection: { reason: evil, remainingMs: 1e300 } };
  const report = { name: Quotes.name, state: evil, callsPerSecond: Infinity, errorsPerSecond: 0 };
  const services = Array.from({ length: 50 }, () => report);
  const peer = await serve("evil", {
    admin: {
      state: evil,
      inFlight: evil,
      services,
      clients: [{ services: [{ target: evil, endpoints: Array.from({ length: 20 }, () => endpoint) }] }],
    },
  });
  const table = await pipit(["status", address, ...patient]);
  const json = await pipit(["status", address, "--json", ...patient]);
  const offline = await pipit(["offline", peer.address, ...patient]);
  assert.match(offline.out, /^[ -~…]{1,400}$/);
  assert.doesNotMatch(table.out + json.out, /[^ -~…\n]/);
  assert.deepEqual([table.out.split("\n").length, table.out.length < 6000], [17, true]);
  assert.equal((JSON.parse(json.out) as StatusRow).state, evil);
});

test("offline and online take a server or a service out of rotation and back", async (t) => {
  const { address: registry, serve, status } = await startCluster(t);
  const { server, address } = await serve("a");
  const run = (...args: string[]) => pipit([...args, ...patient], "", operator);
  assert.deepEqual(await run("offline", address), {
    code: 0,
    out: `${address} is offline. Calls in flight: 0`,
    errors: "",
  });
  const row = (await status()).get("a");
  assert.deepEqual([row?.state, row?.registryState], ["offline", "draining"]);
  assert.match((await run("call", registry, "Quotes/price", '""')).errors, /are out of rotation/);
  assert.equal((await run("call", address, "Quotes/price", '""')).out, '"a"');
  const inVain = await run("online", address, "Orders");
  assert.equal(inVain.code, 1);
  assert.match(inVain.out, /is offline: so is the whole server; omit the service/);
  assert.match((await run("online", address)).out, /is serving/);
  assert.match((await run("offline", address, "Orders")).out, /^example.Orders at .* is offline/);
  assert.equal((await status()).get("a")?.state, "serving");
  await server.setServing(false);
  assert.match((await run("online", address)).out, /is not_ready: the application/);
  assert.match((await run("offline", address, "Odrers")).errors, /No service "Odrers"/);
  assert.equal((await run("offline", registry, "Quotes")).code, 2);
  assert.equal((await run("offline", `pipit://${registry}`, "Quotes")).code, 2);
  const stranger = await pipit(["offline", address, ...patient], "", { PIPIT_ADMIN_TOKEN: "wrong" });
  assert.deepEqual(
    [stranger.code, stranger.errors],
    [1, `Cannot set ${address} offline: access denied; check PIPIT_ADMIN_TOKEN`],
  );
  assert.match((await run("offline", (await serve("b", { admin: false })).address)).errors, /no admin service/);
});

test("the token goes to another machine without TLS only with --allow-plaintext", async () => {
  const clock = fakeClock();
  const network = simulatedNetwork({ clock, random: seededRandom(1) });
  const server = createServer({ clock });
  serveAdmin(server, { token });
  await server.listen({ port: 1, transport: createTransport(network.host("far")) });
  const ask = async (...flags: string[]): Promise<string | undefined> => {
    const credentials = operatorCredentials(readCommandLine(flags).options, operator);
    const client = createClient({
      target: "far:1",
      transport: createTransport(network.host("near")),
      clock,
      credentials,
    });
    const answer = client
      .service(Admin)
      .status({})
      .then(({ state }) => state, describeRefusal);
    const result = await clock.runUntil(answer);
    await clock.runUntil(client.close());
    return result;
  };
  assert.equal(await ask(), "the token needs --tls or --allow-plaintext");
  assert.equal(await ask("--allow-plaintext"), "serving");
  await clock.runUntil(server.close());
});

test("the table fits 80 columns, and uses a wider terminal for notes", () => {
  const listed = { service: "example.Orders", id: "a", tag: undefined, registryState: "up" };
  const rates = { callsPerSecond: 1204.2, errorsPerSecond: 0.25, p50Ms: 1.23, p99Ms: undefined, inFlight: 3 };
  const ejection = {
    target: "example.Quotes",
    address: "10.0.0.7:50051",
    reason: "consecutive_failures",
    until: "2030-01-01T03:12:45.000Z",
  };
  const rows: StatusRow[] = [
    {
      ...listed,
      ...rates,
      address: "10.0.0.1:50051",
      state: "serving",
      calls: ["example.Quotes"],
      ejections: [ejection],
    },
    { ...listed, address: "10.0.0.2:50051", tag: "canary", problem: "no admin service" },
  ];
  assert.deepEqual(statusTable(rows, 80), [
    "SERVICE, INSTANCE  TAG     STATE    CALLS/S  ERRORS/S  P50 MS  P99 MS  IN FLIGHT",
    "example.Orders",
    "  10.0.0.1:50051   -       serving     1204       0.3     1.2       -          3",
    "      calls example.Quotes",
    "      ejected 10.0.0.7:50051 of example.Quotes until 03:12:45Z:",
    "        consecutive_failures",
    "  10.0.0.2:50051   canary  (up)     no admin service",
  ]);
  assert.match(statusTable(rows, 120)[2] ?? "", /3 {2}calls example.Quotes$/);
});
