// Runs in its own process: no other client may have been created, which would enable `currentContext`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { string } from "@pipit/codec";
import { currentContext, service, unary } from "@pipit/core";
import { createServer } from "@pipit/server";
import { createLocalClient, httpHandler } from "../src/index.ts";

const Shop = service("shop.Shop", { who: unary(string, string) });

test("currentContext has the user in the first call of a local client", async () => {
  await using server = createServer({ identify: () => "ada" });
  server.handle(Shop, { who: () => String(currentContext()?.user) });
  const shop = createLocalClient(Shop, httpHandler(server), { timeoutMs: 120_000 });
  assert.equal(await shop.who(""), "ada");
});
