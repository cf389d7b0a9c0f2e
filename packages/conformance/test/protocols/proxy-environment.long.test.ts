// `proxy: true` reads the process's environment, so the client runs in a child process with an environment of its own.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { promisify } from "node:util";

const program = `
  import { createClient, service, string, unary } from "pipit";
  const Echo = service("Echo", { say: unary(string, string) });
  for (const proxy of [undefined, true]) {
    const client = createClient({ target: process.env.TARGET, proxy, defaults: { waitForReady: false } });
    await client.service(Echo).say("", { timeoutMs: 60_000 }).catch((error) => console.log(error.message));
    await client.close();
  }`;

test("HTTPS_PROXY applies only with proxy: true", async (t) => {
  const targets = new Set<string | undefined>();
  // The server is both the proxy, which refuses, and the target, which does not speak the protocol.
  const server = createServer().on("connect", ({ url }, socket) => {
    targets.add(url);
    socket.on("error", () => undefined).end("HTTP/1.1 403 Forbidden\r\n\r\n");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ["--conditions=pipit-source", "--import=tsx", "--input-type=module", "--eval", program],
    { cwd: new URL(".", import.meta.url), env: { TARGET: address, HTTPS_PROXY: `http://${address}` } },
  );
  const throughProxy = stdout
    .trim()
    .split("\n")
    .map((line) => line.includes(`proxy ${address}: the proxy responded with HTTP status 403`));
  assert.deepEqual(throughProxy, [false, true], stdout);
  assert.deepEqual([...targets], [address]);
});
