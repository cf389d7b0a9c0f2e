import assert from "node:assert/strict";
import { test } from "node:test";
import { service, string, unary } from "pipit";
import { overEveryTransport } from "../../../packages/conformance/test/support/every-transport.ts";

test("a test can replace a method of every client, and restore it", async (t) => {
  const contract = service("test.Greeter", { greet: unary(string, string) });
  await overEveryTransport({ contract, handlers: { greet: () => "real" } }, async (client, transport) => {
    const greeter = client as unknown as { greet(name: string): Promise<string> };
    const spy = t.mock.method(greeter, "greet", async () => "fake");
    assert.equal(await greeter.greet("Ada"), "fake", transport);
    spy.mock.restore();
    assert.equal(await greeter.greet("Ada"), "real", transport);
  });
});
