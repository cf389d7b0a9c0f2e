import assert from "node:assert/strict";
import { test } from "node:test";
import { type Handled, RpcError } from "@pipit/core";
import { formatHandled } from "./pipit-headers.ts";

function header(handled: unknown): string | undefined {
  return formatHandled(new RpcError("aborted", "", { handled: handled as Handled }), false, true);
}

test("an error whose handled is invalid is sent as handled", () => {
  assert.deepEqual(["no", "maybe", "yes"].map(header), ["no", "maybe", "yes"]);
  for (const handled of [undefined, null, false, true, ""]) assert.equal(header(handled), "yes");
});
