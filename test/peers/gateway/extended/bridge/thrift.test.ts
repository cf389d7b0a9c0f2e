// The fetch client calls Apache Thrift's server in Python, through `forward`.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { thrift } from "pipit/thrift";
import { replaced } from "../../../../../tooling/manual.ts";
import { root } from "../../../../../tooling/repository.ts";
import { failureOf, startBridge } from "./bridge.ts";
import { generateEdited } from "./contracts.ts";

const { Peer } = await generateEdited("packages/thrift/peers/everything.thrift", (source) =>
  replaced(source, "void fail()", "void fail()\n  string rename(1: string name)"),
);

const value = {
  large: 2n ** 60n,
  text: "tea",
  data: Uint8Array.of(0, 255),
  color: "blue",
  words: new Set(["a"]),
  flags: new Map([[7, [true, false]]]),
  limit: 3,
  last: "end",
};

for (const protocol of ["binary", "compact"] as const) {
  test(`a page calls Thrift's server over the ${protocol} protocol`, { timeout: 300_000 }, async (t) => {
    const script = join(root, "packages/thrift/peers/echo.py");
    const python = spawn(process.env["PYTHON"] as string, [script, "server"], { stdio: ["pipe", "pipe", "inherit"] });
    t.after(() => void python.kill("SIGKILL"));
    const [ports] = (await once(createInterface(python.stdout), "line")) as [string];
    const target = `127.0.0.1:${JSON.parse(ports)[protocol]}`;
    const bridge = await startBridge(t, [Peer], { target, transport: thrift({ protocol }) });
    const [peer] = bridge.pages;

    await t.test("values arrive in both directions", async () => {
      assert.deepEqual(await peer.echo(value), value);
      await peer.ping();
      bridge.assertNoTraces();
    });

    await t.test("a declared exception arrives with its fields", async () => {
      const { error, data } = await failureOf(peer.echo({ ...value, text: "refuse" }));
      assert.deepEqual([error, data], ["refused", { message: "Not this", reason: 7 }]);
      bridge.assertNoTraces();
    });

    await t.test("an undeclared exception gives `internal`", async () => {
      // Thrift itself replaces the exception's text.
      assert.equal((await failureOf(peer.fail())).code, "internal");
      bridge.assertNoTraces();
    });

    await t.test("the text about a missing method is only logged", () =>
      bridge.assertHidden(() => peer.rename({ name: "Bo" }), /Unknown function rename/, "unimplemented"),
    );

    await t.test("the address of a server that is down is only logged", async () => {
      python.kill("SIGKILL");
      await once(python, "exit");
      await bridge.assertHidden(() => peer.notes(), new RegExp(target), "unavailable");
    });
  });
}
