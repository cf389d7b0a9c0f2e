import assert from "node:assert/strict";
import { test } from "node:test";
import { type ClientConnection, service, unary } from "@pipit/core";
import { guardCredentials } from "./credentials.ts";

const { get } = service("credentials.Test", { get: unary() }).methods;

test("credentials are sent only over a secure or local connection, unless allowPlaintext is true", async () => {
  const plain = { secure: false, local: false };
  for (const [peer, allowPlaintext, isSent] of [
    [{ ...plain, secure: true }, undefined, true],
    [{ ...plain, local: true }, undefined, true],
    [plain, true, true],
    [plain, undefined, false],
    [plain, "false", false],
    [undefined, undefined, false],
  ] as const) {
    const add = guardCredentials({
      metadata: ({ method, address }) => ({ token: `${method.name} ${address}` }),
      allowPlaintext: allowPlaintext as boolean | undefined,
    });
    const metadata = add(get, { peer, address: "a:1" } as ClientConnection);
    if (isSent) assert.equal((await metadata).text("token"), "get a:1");
    else await assert.rejects(metadata, { code: "unauthenticated", handled: "no" });
  }
});
