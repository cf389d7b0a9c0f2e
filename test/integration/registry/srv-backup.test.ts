import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, dnsRegistry } from "pipit";
import { freePort } from "../../../tooling/free-port.ts";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";

const timeout = 20_000;

test("calls go to SRV targets of a higher priority number only while those of the lowest refuse connections", {
  timeout,
}, async () => {
  const start = async (text: string) => {
    const server = createServer().handle(Probe, { plain: () => ({ text }) } as never);
    const { port } = await server.listen();
    return { server, port };
  };
  const primary = await start("primary");
  const backup = await start("backup");
  const closed = await freePort();
  const targets = [closed, backup.port];
  const registry = dnsRegistry({
    names: { [Probe.name]: "_probe._tcp.test" },
    resolver: {
      resolve4: async () => [],
      resolve6: async () => [],
      resolveSrv: async () =>
        targets.map((port, priority) => ({ name: "127.0.0.1", port, priority: priority + 1, weight: 1 })),
    },
  });
  const callAll = async (): Promise<string[]> => {
    const client = createClient({ target: { registry } });
    const replies = [];
    for (let count = 0; count < 20; count += 1) replies.push(await client.call(Probe.methods.plain, { text: "" }));
    await client.close();
    return [...new Set((replies as { text: string }[]).map(({ text }) => text))];
  };
  try {
    assert.deepEqual(await callAll(), ["backup"]);
    targets[0] = primary.port;
    assert.deepEqual(await callAll(), ["primary"]);
  } finally {
    await registry.close();
    await primary.server.close({ graceMs: 0 });
    await backup.server.close({ graceMs: 0 });
  }
});
