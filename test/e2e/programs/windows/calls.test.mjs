import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { test } from "node:test";
import { createClient, createServer, gossipRegistry, tcp } from "pipit";
import { http } from "pipit/http";
import { Echo } from "./contract.mjs";
import { node, pipit } from "./programs.mjs";

function serve(t, options) {
  const server = createServer(options).handle(Echo, { say: (request) => request });
  t.after(() => server.close());
  return server;
}

async function assertEchoes(options) {
  const client = createClient(options);
  const request = { text: "é".repeat(200_000) };
  try {
    assert.deepEqual(await client.service(Echo).say(request, { timeoutMs: 60_000, waitForReady: true }), request);
  } finally {
    await client.close();
  }
}

test("this is Node for Windows, in a folder with a space and an accent", () => {
  assert.deepEqual([process.platform, process.cwd()], ["win32", String.raw`D:\My Projects\Café`]);
});

test("the README's example runs", async () => {
  assert.equal(await node(["shop.mts"]), "{ cents: 450 }\n");
});

test("a named pipe carries calls, in every spelling of its address", async (t) => {
  for (const [name, transport] of Object.entries({ tcp, http })) {
    const path = `\\\\.\\pipe\\${name}`;
    await serve(t).listen({ path, transport: transport() });
    for (const target of [`unix:${path}`, `unix://./pipe/${name}`, `unix:////./pipe/${name}`]) {
      await assertEchoes({ target, transport: transport() });
    }
  }
});

test("a pipe's name may be longer than a Unix socket's path, and a file's path is refused with a hint", async (t) => {
  const path = `//./pipe/${"x".repeat(150)}`;
  await serve(t).listen({ path });
  await assertEchoes({ target: `unix:${path}` });
  await assert.rejects(serve(t).listen({ path: resolve("a.sock") }), /must be that of a named pipe/);
});

test("a client and the command find a server by gossip", async (t) => {
  const key = randomBytes(32);
  const first = gossipRegistry({ port: 7946, keys: [key] });
  await serve(t, { registry: first }).listen();
  const second = gossipRegistry({ seeds: ["127.0.0.1:7946"], keys: [key] });
  t.after(() => Promise.all([first.close(), second.close()]));
  await assertEchoes({ target: { registry: second } });
  writeFileSync("gossip key", `${key.toString("base64")}\r\n`);
  const env = { GOSSIP_KEY_FILE: resolve("gossip key") };
  assert.match(await pipit(["instances", "gossip:127.0.0.1:7946"], { env }), /shop\.Echo/);
});
