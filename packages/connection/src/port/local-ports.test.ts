import assert from "node:assert/strict";
import { test } from "node:test";
import type { ClientConnection, Listener, ServerIdentity } from "@pipit/core";
import { addLocalPort, leadsToServer } from "./local-ports.ts";

test("a connection leads to a local server even if the preface has cut its id", () => {
  const identity = { id: "a".repeat(200), generation: "1" };
  addLocalPort({ address: "0.0.0.0:80", port: 80 } as Listener, identity);
  const leadsThere = (server?: ServerIdentity): boolean =>
    leadsToServer({ address: "shop.test:80", server } as ClientConnection, identity);
  assert.equal(leadsThere({ id: "a".repeat(128), generation: "1" }), true);
  assert.equal(leadsThere({ id: "a".repeat(128), generation: "2" }), false);
  assert.equal(leadsThere({ id: "b", generation: "1" }), false);
  assert.equal(leadsThere(undefined), false);
});
