import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { build } from "esbuild";
import { bundled } from "../../../packages/conformance/test/support/bundle.ts";

async function run(NODE_DEBUG: string): Promise<{ readonly stdout: string; readonly stderr: string }> {
  await using program = await bundled(new URL("./debug-log-program.ts", import.meta.url));
  return await promisify(execFile)(process.execPath, [program.path], { env: { NODE_DEBUG }, timeout: 120_000 });
}

test("NODE_DEBUG=pipit logs connections, discovery, retries and ejections, without messages or credentials", async () => {
  const { stdout, stderr } = await run("other,pipit");
  const { port, ejections } = JSON.parse(stdout) as { port: number; ejections: string[] };
  assert.deepEqual(ejections, ["consecutive_failures"]);
  for (const expected of [
    `discovery example.Echo: .*127.0.0.1:${port}`,
    `connection to 127.0.0.1:${port}: ready`,
    "connection from 127.0.0.1:\\d+: accepted",
    "connection from 127.0.0.1:\\d+: closed: \\w+",
    `retry example.Echo/safe: unavailable at 127.0.0.1:${port}, retrying in \\d+ ms`,
    "retry example.Echo/plain: unavailable at .*, not retried \\(handled: \\w+, idempotency: none\\)",
    "retry example.Echo/safe: unavailable at .*, not retried .*retry.maxAttempts",
    `ejection example.Echo: 127.0.0.1:${port} ejected for 600000 ms \\(consecutive_failures\\)`,
    "discovery example.Echo: a:1, b:1 \\(suspect, weight 2\\), c:1 \\(tag blue\\)\n",
    "discovery example.Echo: no endpoints\n",
    "discovery example.Echo: the watch failed: Offline",
    "connection to a:1: connecting\n",
    "retry example.Echo/safe: unavailable at a:1, retrying without backoff",
    "retry example.Echo/safe: no response after 10 ms, hedging",
    "retry example.Echo/plain: resource_exhausted at d:1, not retried",
  ]) {
    assert.match(stderr, new RegExp(expected));
  }
  assert.doesNotMatch(stderr, /secret|not_found at/);
  assert.ok(stderr.includes("failed: \\u001b[2J\\u000aPIPIT forged\\u202exxx"));
  for (const line of stderr.trimEnd().split("\n")) assert.match(line, /^PIPIT \d+: [\dTZ:.-]{24} [ -~]{1,1100}$/);
});

test("the debug log is off for any other name", async () => {
  assert.equal((await run("pipit-other")).stderr, "");
});

test("a browser bundle has no debug log", async () => {
  const resolveDir = fileURLToPath(new URL(".", import.meta.url));
  const stdin = { contents: 'export { createClient } from "pipit"', resolveDir };
  const { outputFiles } = await build({
    stdin,
    conditions: ["pipit-source"],
    bundle: true,
    minify: true,
    format: "esm",
    write: false,
  });
  assert.equal(/NODE_DEBUG|not retried|ejected for/.exec(outputFiles[0]?.text ?? "NODE_DEBUG")?.[0], undefined);
});
