// What docs/testing.md says of spies.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createServer, service, string, unary } from "pipit";
import { createLocalClient, httpHandler } from "pipit/http";

const Greeter = service("example.Greeter", { early: unary(string, string), late: unary(string, string) });

test("a spy replaces a handler only if it is set before handle()", async (t) => {
  const handlers = { early: () => "real", late: () => "real" };
  t.mock.method(handlers, "early", () => "fake");
  await using server = createServer({ identify: () => "ada", overloadProtection: false }).handle(Greeter, handlers);
  t.mock.method(handlers, "late", () => "fake");
  const greeter = createLocalClient(Greeter, httpHandler(server));
  assert.deepEqual([await greeter.early(""), await greeter.late("")], ["fake", "real"]);
});
