import assert from "node:assert/strict";
import { test } from "node:test";
import { defaultTransport } from "./browser.ts";

test("a browser has no default transport, and the error names the option", () => {
  assert.throws(defaultTransport, { name: "TypeError", message: /transport option/ });
});
