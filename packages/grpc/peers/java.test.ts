// grpc-java calls Pipit, and Pipit calls grpc-java.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { promisify } from "node:util";
import { createClient } from "@pipit/client";
import { grpc } from "@pipit/grpc";
import { Greeter, greeterServer, protoFile } from "./greeter.ts";
import { startPeer } from "./peer-process.ts";

const java = ["-XX:TieredStopAtLevel=1", "-cp", process.env["GRPC_JAVA"] as string, "Peer"];

test("Java calls Pipit: all kinds, metadata, gzip, errors with details, deadline", async () => {
  await using server = greeterServer();
  const { port } = await server.listen({ transport: grpc({ proto: protoFile }) });
  const { stdout } = await promisify(execFile)("java", [...java, "client", String(port)]);
  assert.deepEqual(stdout.trim().split("\n"), [
    "Hello, Ann!",
    "pipit",
    "2",
    "1000",
    "3000007",
    "49995000",
    "499500",
    "ABC",
    "FAILED_PRECONDITION Who is it? 100 % ü name",
    "DEADLINE_EXCEEDED",
  ]);
});

test("Pipit calls Java: all kinds, declared errors, a deadline that travels", async () => {
  using server = await startPeer("java", [...java, "server"]);
  // On a busy machine, a cold JVM needs more than the default timeout for the first 1,000 calls.
  await using client = createClient({
    target: server.address,
    transport: grpc({ proto: protoFile }),
    defaults: { timeoutMs: 120_000 },
  });
  const { sayHello, countTo, addUp, chat, sleep } = client.service(Greeter);
  const replies = await Promise.all(Array.from({ length: 1000 }, (_, index) => sayHello({ name: String(index) })));
  assert.equal(new Set(replies.map(({ message }) => message)).size, 1000);
  assert.equal((await sayHello({ name: "x".repeat(3_000_000) })).message.length, 3_000_007);
  let sum = 0;
  for await (const { value } of countTo({ value: 10_000 })) sum += value;
  assert.equal(sum, 49_995_000);
  assert.deepEqual(await addUp(Array.from({ length: 1000 }, (_, value) => ({ value }))), { value: 499_500 });
  const texts: string[] = [];
  for await (const { message } of chat([{ name: "a" }, { name: "b" }])) texts.push(message);
  assert.deepEqual(texts, ["A", "B"]);
  await assert.rejects(sayHello({ name: "" }), {
    code: "failed_precondition",
    error: "nameMissing",
    data: { field: "name" },
    message: /^Who is it\? 100 % ü/,
  });
  const { value: leftMs } = await sleep({ value: 0 }, { timeoutMs: 60_000 });
  assert.ok(leftMs > 30_000 && leftMs <= 60_000, `${leftMs} ms were left`);
});

test("a burst on a new connection succeeds although Java allows few concurrent streams", async () => {
  using server = await startPeer("java", [...java, "server", "8"]);
  for (let round = 0; round < 3; round++) {
    const client = createClient({ target: server.address, transport: grpc({ proto: protoFile }) });
    const { sayHello } = client.service(Greeter);
    const calls = Array.from({ length: 60 }, (_, index) => sayHello({ name: String(index) }, { timeoutMs: 60_000 }));
    assert.equal(new Set((await Promise.all(calls)).map(({ message }) => message)).size, 60);
    await client.close();
  }
});
