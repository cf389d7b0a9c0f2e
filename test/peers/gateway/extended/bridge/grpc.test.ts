// The fetch client calls grpcio's server in Python, through `forward`.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { service, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { replaced } from "../../../../../tooling/manual.ts";
import { root } from "../../../../../tooling/repository.ts";
import { failureOf, startBridge } from "./bridge.ts";
import { generateEdited } from "./contracts.ts";

const { Greeter, HelloReply, HelloRequest, NameMissing, idl } = await generateEdited(
  "packages/grpc/peers/greeter.proto",
  (source) => replaced(source, "rpc Sleep", "rpc Rename (HelloRequest) returns (HelloReply);\n  rpc Sleep"),
);

test("a page calls grpcio's server", { timeout: 300_000 }, async (t) => {
  const python = spawn(process.env["GRPC_PYTHON"] as string, ["greeter.py", "server"], {
    cwd: join(root, "packages/grpc/peers"),
    stdio: ["pipe", "pipe", "inherit"],
  });
  t.after(() => void python.kill("SIGKILL"));
  const [port] = (await once(createInterface(python.stdout), "line")) as [string];
  const target = `127.0.0.1:${port}`;
  const bridge = await startBridge(t, [Greeter], { target, transport: grpc() });
  const [greeter] = bridge.pages;

  await t.test("a reply arrives, and the caller's metadata stays in the gateway", async () => {
    const reply = await greeter.sayHello({ name: "Ann" }, { metadata: { tenant: " of another tenant" } });
    assert.deepEqual(reply, { message: "Hello, Ann" });
    bridge.assertNoTraces();
  });

  await t.test("a stream arrives in order", async () => {
    const values: number[] = [];
    for await (const { value } of greeter.countTo({ value: 1000 })) values.push(value);
    assert.deepEqual(values, [...Array(1000).keys()]);
    bridge.assertNoTraces();
  });

  await t.test("a status about the request arrives with its message, and without an undeclared detail", async () => {
    const { code, serverMessage, details } = await failureOf(greeter.sayHello({ name: "" }));
    assert.deepEqual([code, serverMessage], ["failed_precondition", "Who is it? 100 % ü"]);
    assert.equal(details, undefined);
    bridge.assertNoTraces();
  });

  await t.test("such a status arrives without the stack trace in its DebugInfo", async () => {
    const { code, serverMessage } = await failureOf(greeter.sayHello({ name: "debug-info" }));
    assert.deepEqual([code, serverMessage], ["not_found", "No such person"]);
    bridge.assertNoTraces();
  });

  await t.test("a detail that the contract declares arrives as a declared error", async (inner) => {
    // A .proto file cannot say which errors a method has.
    const sayHello = unary(HelloRequest, HelloReply, { errors: { nameMissing: NameMissing } });
    const Declaring = service(Greeter.name, { sayHello }, { idl });
    const declaring = await startBridge(inner, [Declaring], { target, transport: grpc() });
    const { error, data } = await failureOf(declaring.pages[0].sayHello({ name: "" }));
    assert.deepEqual([error, data], ["nameMissing", { field: "name" }]);
    declaring.assertNoTraces();
  });

  await t.test("an undeclared exception is only logged", () =>
    bridge.assertHidden(() => greeter.sayHello({ name: "raise" }), /orders-db\.internal/, "unknown"),
  );

  await t.test("a traceback in the status and the trailers is only logged", () =>
    bridge.assertHidden(() => greeter.sayHello({ name: "debug" }), /Traceback/, "internal"),
  );

  await t.test("a traceback at the end of a stream is only logged", async () => {
    const values: number[] = [];
    async function read(): Promise<void> {
      for await (const { value } of greeter.countTo({ value: 13 })) values.push(value);
    }
    await bridge.assertHidden(read, /Traceback/, "internal");
    assert.deepEqual(values, [...Array(13).keys()]);
  });

  await t.test("the text about a missing method is only logged", () =>
    bridge.assertHidden(() => greeter.rename({ name: "Bo" }), /Method not found/, "unimplemented"),
  );

  await t.test("the address of a server that is down is only logged", async () => {
    python.kill("SIGKILL");
    await once(python, "exit");
    await bridge.assertHidden(() => greeter.sayHello({ name: "Ann" }), new RegExp(target), "unavailable");
  });
});
