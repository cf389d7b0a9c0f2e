import assert from "node:assert/strict";
import { test } from "node:test";
import { Releases, type RunningProgram } from "./releases.ts";
import { peer } from "./sources.ts";

/** How often each client calls all methods in each stage. */
const rounds = "4";

test(`no call of ${peer} or today fails while servers go to a newer contract and back`, {
  timeout: 240_000,
}, async () => {
  await using releases = new Releases([peer]);
  const startServer = (version: string, port: unknown = 0): Promise<RunningProgram> =>
    releases.start("today", "crm-server", version, String(port));
  const servers = [await startServer("older"), await startServer("older")];
  const ports = servers.map(({ last }) => last);
  const clients: { readonly name: string; readonly client: RunningProgram }[] = [];
  for (const release of [peer, "today"] as const) {
    for (const version of ["older", "newer"]) {
      const client = await releases.start(
        release,
        "crm-client",
        version,
        ...ports.map((port) => `127.0.0.1:${String(port)}`),
      );
      clients.push({ name: `client of ${release} with the ${version} contract`, client });
    }
  }
  const assertServed = async (stage: string): Promise<void> => {
    const reports = await Promise.all(clients.map(({ client }) => client.ask(rounds)));
    for (const [i, report] of reports.entries()) {
      const { calls, ...rest } = report as { readonly calls: number };
      assert.ok(calls > 0);
      assert.deepEqual(rest, { failures: [], failed: 0 }, `${stage}: ${clients[i]?.name}, ${calls} calls`);
    }
  };
  await assertServed("both servers older");
  for (const version of ["newer", "older"]) {
    for (const [i, port] of ports.entries()) {
      await servers[i]?.stop();
      servers[i] = await startServer(version, port);
      await assertServed(`server ${i} ${version}`);
    }
  }
});
