// Runs in its own process: it emits SIGTERM.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { createServer, service, shutdownOnSignals, string, unary } from "pipit";
import { httpHandler } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock } from "../../tooling/manual.ts";
import { until } from "../../tooling/until.ts";
import { deferred } from "../../packages/conformance/test/support/outcome.ts";

test("on SIGTERM, a mounted server stops listening, answers two running calls, and closes its port", async () => {
  const Echo = service("test.Echo", { say: unary(string, string) });
  const release = deferred();
  let running = 0;
  const server = createServer({ identify: () => undefined, publicMethods: [Echo] });
  server.handle(Echo, { say: (text) => (running++, release.promise.then(() => text)) });
  const httpServer = createHttpServer(httpHandler(server).node).listen(0, "127.0.0.1");
  await once(httpServer, "listening");
  const url = `http://127.0.0.1:${(httpServer.address() as AddressInfo).port}`;
  await importCode(codeBlock("docs/frameworks.md", "process.once(signal"), {
    given: { httpServer, server, shutdownOnSignals },
  });
  const { say } = createFetchClient(Echo, { url, timeoutMs: 60_000 });
  const replies = Promise.all([say("ada"), say("bo")]);
  await until(() => running === 2);
  const closed = once(httpServer, "close");
  process.emit("SIGTERM");
  assert.equal(httpServer.listening, false);
  release.resolve();
  assert.deepEqual(await replies, ["ada", "bo"]);
  await closed;
});
