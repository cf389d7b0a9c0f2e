import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { createClient, service, unary } from "pipit";
import * as z from "zod";
import * as mini from "zod/mini";
import { largeRequests } from "./large-requests.ts";
import { largeRequestZods } from "./versions.ts";

/* A server with a heap of 512 MB refuses each of these requests, and goes on. */

const zodFolders = JSON.parse(process.env["ZOD"] ?? "{}") as Readonly<Record<string, string>>;
const program = fileURLToPath(new URL("programs/large-request-server.ts", import.meta.url));
const execArgv = ["--conditions=pipit-source", "--import", "tsx", "--max-old-space-size=512"];

for (const { zod, only } of largeRequestZods) {
  test(`with Zod ${zod}, a server survives large requests`, async (t) => {
    const server = fork(program, [zodFolders[zod] as string], { execArgv });
    t.after(() => server.kill("SIGKILL"));
    const [port] = (await once(server, "message")) as [number];
    // On a busy machine, one validation can outlast the default wait for a ping.
    await using client = createClient({ target: `127.0.0.1:${port}`, limits: { keepaliveTimeoutMs: 3_600_000 } });
    const cpuSeconds = async (): Promise<number> => {
      server.send("cpu");
      return ((await once(server, "message")) as [number])[0];
    };
    for (const [index, [name, [, request]]] of Object.entries(largeRequests(z, mini)).entries()) {
      if (only?.test(name) === false) continue;
      const { send } = client.service(service(`test.Row${index}`, { send: unary(z.any(), z.any()) }));
      const before = await cpuSeconds();
      const failure = await send(request(1), { timeoutMs: 3_600_000 }).catch((error) => error);
      const isTooCostly = failure?.code === "resource_exhausted" && /during its validation/.test(failure.message);
      assert.ok(isTooCostly || failure?.code === "invalid_argument", `${name}: ${failure}`);
      t.diagnostic(`${name}: ${failure.code} after ${((await cpuSeconds()) - before).toFixed(1)} CPU seconds`);
    }
  });
}
