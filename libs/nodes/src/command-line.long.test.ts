import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { test } from "node:test";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";

const apps = fileURLToPath(new URL("../../../apps/", import.meta.url));

/** Runs an app until it ends by itself. */
async function run(app: string, ...options: string[]) {
  const child = spawn(process.execPath, [...process.execArgv, `${apps}${app}/src/main.ts`, ...options]);
  const [errors, [code]] = await Promise.all([text(child.stderr), once(child, "exit")]);
  return { errors, code: code as number };
}

test("what cannot work is told in one line, without a stack", async (t) => {
  // Takes a port, and is no database.
  const holder = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  t.after(() => holder.close());
  await once(holder, "listening");
  const { port } = holder.address() as { port: number };
  const taken = await run("store", "--port", String(port));
  assert.equal(taken.errors, `listen EADDRINUSE: address already in use 127.0.0.1:${port}\n`);
  assert.equal(taken.code, 1);

  const absent = await run("cache", "--postgres", `postgres://nobody@127.0.0.1:${port}/none`);
  assert.match(absent.errors, /^Cannot start [abc]: .+\n$/);
  assert.equal(absent.code, 1);

  const wrong = await run("cache", "--postgres", "nonsense");
  assert.equal(wrong.errors, "Expected the address of a database such as postgres://user:password@host/name\n");
  const impossible = await run("store", "--port", "65536");
  assert.match(impossible.errors, /^--port: expected a number from 0 to 65535, got "65536"\nUsage: /);
  assert.equal(impossible.code, 2);
});
