import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { test } from "node:test";
import { freePort, reservePort } from "../../tooling/free-port.ts";
import { run } from "../../tooling/run.ts";

test("no port is given out twice, or lies in the ephemeral range", async () => {
  // Without reservations, 200 draws repeat a port in 99 of 100 runs.
  const ports = await Promise.all(Array.from({ length: 200 }, freePort));
  assert.equal(new Set(ports).size, ports.length);
  assert.ok(Math.max(...ports) < 32_768);
});

test("a port stays reserved against other processes before its program listens", async () => {
  const port = await freePort();
  const module = JSON.stringify(new URL("../../tooling/free-port.ts", import.meta.url).href);
  const program = `import(${module}).then((ports) => ports.reservePort(${port})).then(console.log)`;
  const { output } = await run(process.execPath, ["--import", "tsx", "--eval", program]);
  assert.match(output, /false/);
  await once(createServer().listen(port, "127.0.0.1").unref(), "listening");
  assert.equal(await reservePort(port), false);
});
