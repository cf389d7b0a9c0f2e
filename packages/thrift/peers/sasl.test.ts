// SASL PLAIN against Python's thrift-sasl, and Java's TSaslServerTransport.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { after, before, test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { createClient } from "@pipit/client";
import { thrift } from "@pipit/thrift";
import { idl, Peer, sample } from "./everything.ts";

const program = spawn(process.env["PYTHON"] as string, [fileURLToPath(new URL("sasl.py", import.meta.url))], {
  stdio: ["pipe", "pipe", "inherit"],
});
let target: string;
before(async () => {
  target = `127.0.0.1:${Number.parseInt(String(await once(program.stdout, "data")), 10)}`;
});
after(() => program.stdin.end());

function peer(context: TestContext, password: string, at = target) {
  const client = createClient({
    target: at,
    connection: { connectTimeoutMs: 60_000 },
    transport: thrift({ idl, sasl: { username: "änn", password } }),
  });
  context.after(() => client.close({ graceMs: 0 }));
  return client.service(Peer);
}

test("logs in with the same messages as thrift-sasl's client, and then makes calls", async (context) => {
  const service = peer(context, "sesame");
  const [theirs, ours] = await service.notes({});
  assert.match(ours ?? "", /PLAIN/);
  assert.equal(ours, theirs);
  const values = ["a", "b".repeat(1_000_000), "c"].map((text) => ({ ...sample, text }));
  const echoed = await Promise.all(values.map((value) => service.echo({ value })));
  assert.deepEqual(
    echoed.map(({ text }) => text),
    values.map(({ text }) => text),
  );
});

test("a wrong password fails the call with the server's reason", async (context) => {
  await assert.rejects(peer(context, "barley").notes({}), {
    code: "unauthenticated",
    handled: "no",
    message: /refused the SASL login: "Error validating the login"/,
  });
});

test("Java's server takes a login and large calls, and gets a wrong password only once", async (context) => {
  const args = ["-cp", process.env["JAVA_PEER"] as string, "PlainLogin"];
  const java = spawn("java", args, { stdio: ["pipe", "pipe", "inherit"] });
  context.after(() => java.stdin.end());
  const at = `127.0.0.1:${Number.parseInt(String(await once(java.stdout, "data")), 10)}`;
  const [wrong, right] = [peer(context, "barley", at), peer(context, "sesame", at)];
  const refusal = { code: "unauthenticated", message: /Error validating the login/ };
  for (let i = 0; i < 3; i++) await assert.rejects(wrong.notes({}), refusal);
  assert.deepEqual(await right.notes({}), ["änn", "änn"]);
  const text = "b".repeat(1_000_000);
  assert.equal((await right.echo({ value: { ...sample, text } })).text, text);
});
