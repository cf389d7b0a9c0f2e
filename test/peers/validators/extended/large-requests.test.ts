import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { createClient, service, unary } from "pipit";
import * as z from "zod";
import * as mini from "zod/mini";
import { fittingRequests, largeRequests } from "./large-requests.ts";
import { largeRequestZods } from "./versions.ts";

/* A server with a heap of 512 MB refuses each large request and goes on, but serves those that fit. */

const zodFolders = JSON.parse(process.env["ZOD"] ?? "{}") as Readonly<Record<string, string>>;
const program = fileURLToPath(new URL("programs/large-request-server.ts", import.meta.url));
const execArgv = ["--conditions=pipit-source", "--import", "tsx", "--max-old-space-size=512"];

const names = Object.keys({ ...fittingRequests(z), ...largeRequests(z, mini) });

async function start(t: TestContext, zod: string) {
  const server = fork(program, [zodFolders[zod] as string], { execArgv });
  t.after(() => server.kill("SIGKILL"));
  const [port] = (await once(server, "message")) as [number];
  // On a busy machine, one validation can outlast the default wait for a ping.
  const client = createClient({ target: `127.0.0.1:${port}`, limits: { keepaliveTimeoutMs: 3_600_000 } });
  t.after(() => client.close());
  return {
    send(name: string, request: unknown) {
      const contract = service(`test.Row${names.indexOf(name)}`, { send: unary(z.any(), z.any()) });
      return client.service(contract).send(request, { timeoutMs: 3_600_000 });
    },
    async cpuSeconds(): Promise<number> {
      server.send("cpu");
      return ((await once(server, "message")) as [number])[0];
    },
  };
}

for (const { zod, only } of largeRequestZods) {
  test(`with Zod ${zod}, a server survives large requests`, async (t) => {
    const { send, cpuSeconds } = await start(t, zod);
    for (const [name, [, request]] of Object.entries(largeRequests(z, mini))) {
      if (only?.test(name) === false) continue;
      const before = await cpuSeconds();
      const failure = await send(name, request(1)).catch((error) => error);
      const isTooCostly = failure?.code === "resource_exhausted" && /during its validation/.test(failure.message);
      assert.ok(isTooCostly || failure?.code === "invalid_argument", `${name}: ${failure}`);
      t.diagnostic(`${name}: ${failure.code} after ${((await cpuSeconds()) - before).toFixed(1)} CPU seconds`);
    }
  });
}

for (const [name, [, request]] of Object.entries(fittingRequests(z))) {
  test(`a server serves a list of ${name}`, async (t) => {
    const { send } = await start(t, "4.6.0");
    assert.equal(await send(name, request(1)), null);
  });
}
