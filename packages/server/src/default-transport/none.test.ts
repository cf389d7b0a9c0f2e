import assert from "node:assert/strict";
import { test } from "node:test";
import { tcpServer } from "./none.ts";

test("a build without the native protocol asks for a transport", () => {
  assert.throws(tcpServer, /^TypeError: listen needs the transport option/);
});
