import assert from "node:assert/strict";
import { test } from "node:test";
import { RpcError, service, unary } from "@pipit/core";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { warnIfIncompatible } from "./contract-warning.ts";

test("a client warns of at most 100 incompatible endpoints, and quotes at most 500 characters of each", async () => {
  const { get } = service("warning.Test", { get: unary() }).methods;
  const error = new RpcError("failed_precondition", "#".repeat(600));
  const client = {};
  const warnings = await warningsOf(() => {
    for (let port = 0; port < 110; port++)
      warnIfIncompatible({ error, handled: "no", refused: true, retriesReturned: 0 }, client, `a:${port}`, get);
  });
  assert.equal(warnings.length, 100);
  assert.match(warnings[0] ?? "", / #{500}$/);
});
