import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer as createHttpServer, type RequestListener } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { fileURLToPath } from "node:url";
import { createServer, Health, Reflection } from "pipit";
import { http, httpHandler } from "pipit/http";
import { Admin, serveAdmin } from "pipit/server/admin";
import { certificateFile } from "../../registry-drivers/peers/servers/certificates.ts";
import { identity } from "../../transport-tcp/test/fixtures.ts";
import { Calendar } from "./calendar.ts";
import { pipit } from "./pipit.ts";

const contract = ["--contract", fileURLToPath(new URL("calendar.ts", import.meta.url))];
const token = "a token of enough characters";

function run(...args: readonly string[]) {
  return pipit([...args, "--timeout-ms", "60000"], "", { PIPIT_ADMIN_TOKEN: token });
}

function calendarServer(t: TestContext) {
  const server = createServer({ reflection: true, strict: { except: ["authentication"] } }).handle(Calendar, {
    year: ({ day }, { metadata }) => `${day.getUTCFullYear()} ${metadata.text("cookie") ?? ""}`.trim(),
    days: ({ day }) => [day, day],
  });
  serveAdmin(server, { token, log: () => undefined });
  t.after(() => server.close());
  return server;
}

/** Starts a web application, and returns the URL of its path `/api/rpc`. */
async function mount(t: TestContext, listener: RequestListener): Promise<string> {
  const host = createHttpServer(listener).listen(0, "127.0.0.1");
  await once(host, "listening");
  t.after(() => host.close().closeAllConnections());
  return `http://127.0.0.1:${(host.address() as AddressInfo).port}/api/rpc`;
}

test("call and health reach a handler under a prefix, with the default services", async (t) => {
  const server = calendarServer(t);
  const url = await mount(t, httpHandler(server, { basePath: "/api/rpc" }).node);
  const { out: message } = await run("template", url, "Calendar/year", ...contract);
  for (const address of [url, `${url}/`]) {
    const year = await run("call", address, "Calendar/year", message, ...contract, "--metadata", "cookie=session=1");
    assert.equal(year.out, '"1970 session=1"');
    assert.deepEqual(await run("health", address), { code: 0, out: '{"status":"serving"}', errors: "" });
  }
  assert.equal((await run("call", url, "Calendar/days", message, ...contract)).out.split("\n").length, 2);
  await server.setServing(false);
  assert.deepEqual(await run("health", url), { code: 1, out: '{"status":"draining"}', errors: "" });
});

test("the hint about reflection also suggests a wrong path", async (t) => {
  const handler = httpHandler(calendarServer(t), { basePath: "/api/rpc", services: [Calendar, Reflection] });
  const { errors } = await run("call", `${await mount(t, handler.node)}/wrong`, "Calendar/year");
  assert.match(errors, /check the path/);
});

test("a command whose service HTTP hides names the option services, and works with it", async (t) => {
  const server = calendarServer(t);
  const hidden = await mount(t, httpHandler(server).node);
  const open = await mount(t, httpHandler(server, { services: [Calendar, Health, Reflection, Admin] }).node);
  for (const [needed, command, ...args] of [
    ["Reflection", "describe"],
    ["Reflection", "stats"],
    ["Health", "health", "Calendar"],
    ["Admin", "status"],
    ["Admin", "offline"],
    ["Admin", "online"],
  ] as const) {
    const { errors } = await run(command, hidden, ...args);
    assert.ok(errors.includes(`http({ services: [${needed}, …] })`), errors);
    const allowed = await run(command, open, ...args);
    assert.equal(allowed.code, 0, allowed.errors);
  }
});

test("an https address verifies the server's certificate, also for the readiness probe", async (t) => {
  const [cert, key] = ["server.pem", "server.key"].map((name) => readFileSync(certificateFile(name)));
  const transport = http({ tls: { cert, key }, services: [Calendar, Reflection] });
  const url = `https://127.0.0.1:${(await calendarServer(t).listen({ transport })).port}`;
  for (const [expected, command, ...args] of [
    [/"1970"/, "call", "Calendar/year", '{"day":"1970-01-01T00:00:00Z"}'],
    [/"day"/, "template", "Calendar/year"],
    [/export const Calendar/, "describe"],
    [/"\/test.Calendar\/year"/, "openapi"],
    [/serving/, "health"],
  ] as const) {
    assert.match((await run(command, url, ...args, "--ca", certificateFile("authority.pem"))).out, expected);
    assert.match((await run(command, url, ...args)).errors, /pass --ca FILE/);
  }
});

test("health does not take a web application's page for a healthy server", async (t) => {
  const url = await mount(t, (request, response) => {
    if (request.method === "POST") response.writeHead(404).end();
    // The page has no end.
    else response.write("<!doctype html>".repeat(100));
  });
  const { code, out, errors } = await run("health", url);
  assert.deepEqual([code, out], [1, ""]);
  assert.match(errors, /^unimplemented/);
});

test("health reports a probe without an answer as unavailable, which --watch outlasts", async (t) => {
  const url = await mount(t, (request, response) => {
    if (request.method === "POST") response.writeHead(404).end();
    else response.destroy();
  });
  const stop = () => Promise.reject(new Error("Stopped"));
  const { out } = await pipit(["health", url, "--watch", "--timeout-ms", "60000"], "", {}, stop);
  assert.equal(out, '{"status":"unavailable"}');
});

test("health verifies a --server-name that is an IP address, also for the readiness probe", async (t) => {
  // The certificate names 10.0.0.7, and not the loopback address.
  const host = createHttpsServer(identity("client"), httpHandler(calendarServer(t)).node).listen(0, "127.0.0.1");
  await once(host, "listening");
  t.after(() => host.close().closeAllConnections());
  const url = `https://127.0.0.1:${(host.address() as AddressInfo).port}`;
  const ca = fileURLToPath(new URL("../../transport-tcp/test/certificates/authority.pem", import.meta.url));
  const { code, out, errors } = await run("health", url, "--ca", ca, "--server-name", "10.0.0.7");
  assert.deepEqual([code, out], [0, '{"status":"serving"}'], errors);
});
