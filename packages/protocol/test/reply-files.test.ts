import assert from "node:assert/strict";
import { test } from "node:test";
import { withFileScope } from "@pipit/codec/internal";
import { type IncomingCall, service, unary } from "@pipit/core";
import { bindAny, clientPrefaceWith, frame, framesOf, rawClient } from "./support/raw-peer.ts";
import { wirePair } from "./support/wire-pair.ts";

const Files = service("test.Files", { get: unary() });
const replyFrame = 0x04;

/** Makes a call as a client with these feature bits. Returns the server's end of it, and a count of the replies. */
async function callWith(features: number) {
  const pair = await wirePair({ contract: Files });
  const client = await rawClient(pair.network, pair.clock, pair.listener.address);
  client.send(clientPrefaceWith(features), bindAny(0, "test.Files", "get"), frame(0x01, 0, [0, 0x01, 0]));
  await pair.clock.advance(20);
  async function replies(): Promise<number> {
    await pair.clock.advance(20);
    return framesOf(client.received()).filter(({ type }) => type === replyFrame).length;
  }
  return { call: pair.calls[0] as IncomingCall, replies };
}

function replyWithFile(call: IncomingCall): void {
  withFileScope({ bytesOf: () => Uint8Array.of(1) }, () => call.reply(new File(["a"], "a.txt"), undefined, 0));
}

test("a client whose preface has the feature 0x10 gets a reply with a file", async () => {
  const { call, replies } = await callWith(0x10);
  replyWithFile(call);
  assert.equal(await replies(), 1);
});

test("a client without that feature gets only replies without files", async () => {
  const { call, replies } = await callWith(0);
  assert.throws(() => replyWithFile(call), { code: "internal", message: /cannot receive/ });
  assert.equal(await replies(), 0);
  call.reply("text", undefined, 0);
  assert.equal(await replies(), 1);
});
