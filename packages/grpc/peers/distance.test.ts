// On a distant connection, Pipit raises and lowers SETTINGS_INITIAL_WINDOW_SIZE while calls run. Loopback never shows that.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { text } from "node:stream/consumers";
import { test, type TestContext } from "node:test";
import { promisify } from "node:util";
import { createClient } from "@pipit/client";
import { grpc } from "@pipit/grpc";
import { Greeter, greeterServer, protoFile } from "./greeter.ts";
import { interopProto, interopServer, TestService } from "./interop.ts";
import { startPeer } from "./peer-process.ts";
import { runPython, startPythonServer } from "./python-server.ts";
import { startWindowRelay } from "./window-relay.ts";

const go = process.env["GRPC_GO"] as string;
const java = ["-XX:TieredStopAtLevel=1", "-cp", process.env["GRPC_JAVA"] as string, "Peer"];
const run = promisify(execFile);

/** Starts a relay to `port`. Reports the windows that Pipit announces, which depend on the machine's speed. */
function distant(t: TestContext, port: number, pipit: "client" | "server"): Promise<number> {
  return startWindowRelay(port, 40, pipit, (bytes) => t.diagnostic(`initial window: ${bytes}`));
}

async function distantClient(t: TestContext, address: string, proto: URL) {
  const port = await distant(t, Number(address.split(":")[1]), "client");
  return createClient({ target: `127.0.0.1:${port}`, transport: grpc({ proto }), defaults: { timeoutMs: 120_000 } });
}

test("grpc-go calls a distant Pipit server", async (t) => {
  await using server = interopServer();
  const { port } = await server.listen({ transport: grpc({ proto: interopProto }) });
  const { stdout } = await run(go, ["cases", `127.0.0.1:${await distant(t, port, "server")}`]);
  assert.equal(stdout.trim().split("\n").length, 14, stdout);
});

test("Java and Python call a distant Pipit server", async (t) => {
  await using server = greeterServer();
  const { port } = await server.listen({ transport: grpc({ proto: protoFile }) });
  const relayPort = String(await distant(t, port, "server"));
  assert.match((await run("java", [...java, "client", relayPort])).stdout, /^3000007\n49995000\n499500\nABC$/m);
  const { large, sum, many } = JSON.parse(await text(runPython("client", relayPort).stdout!));
  assert.deepEqual([large, sum, many], [3_000_007, 499_500, 1000]);
});

test("Pipit pauses and resumes downloads from a distant grpc-go server", async (t) => {
  using server = await startPeer(go, ["server"]);
  await using client = await distantClient(t, server.address, interopProto);
  const { unaryCall, streamingOutputCall } = client.service(TestService);
  for (let count = 0; count < 4; count++) await unaryCall({ responseSize: 3_000_000 });
  const responseParameters = Array.from({ length: 100 }, () => ({ size: 50_000, intervalUs: 0 }));
  const streams = Array.from({ length: 4 }, () => streamingOutputCall({ responseParameters }));
  for (const stream of streams) await stream.next();
  for (const stream of streams) {
    let bytes = 0;
    for await (const { payload } of stream) bytes += payload.body.length;
    assert.equal(bytes, 99 * 50_000);
  }
});

for (const [name, start] of [
  ["Java", () => startPeer("java", [...java, "server"])],
  ["Python", startPythonServer],
] as const) {
  test(`Pipit gets large replies and many streams from a distant ${name} server`, async (t) => {
    using server = await start();
    await using client = await distantClient(t, server.address, protoFile);
    const { sayHello, chat } = client.service(Greeter);
    for (let count = 0; count < 4; count++) {
      assert.equal((await sayHello({ name: "x".repeat(3_000_000) })).message.length, 3_000_007);
    }
    const requests = Array.from({ length: 10 }, () => ({ name: "x".repeat(100_000) }));
    async function echo(): Promise<void> {
      let length = 0;
      for await (const { message } of chat(requests)) length += message.length;
      assert.equal(length, 1_000_000);
    }
    await Promise.all(Array.from({ length: 6 }, echo));
  });
}
