import assert from "node:assert/strict";
import { test } from "node:test";
import { fingerprintOf, string, u32 } from "@pipit/codec";
import { encodeMessage, service, unary } from "@pipit/core";
import { clientPreface, frame, framesOf, rawClient, text } from "./support/raw-peer.ts";
import { wirePair } from "./support/wire-pair.ts";

const Texts = service("finger.Texts", { measure: unary(string, u32) });
const { measure } = Texts.methods;

// The vectors have a fingerprint that the server does not know.
test("a server answers a client that binds a method by the fingerprints of equal schemas", async () => {
  const { network, clock, listener } = await wirePair({
    contract: Texts,
    onCall: (call) => call.reply((call.decodeRequest() as string).length, undefined, call.retriesLent),
  });
  const client = await rawClient(network, clock, listener.address);
  const types = [string, u32].map((codec) => [1, 8, ...Uint8Array.fromHex(fingerprintOf(codec))]);
  const bind = frame(0x11, 0, [0], text(Texts.name), text("measure"), [0], ...types, [0]);
  client.send(clientPreface, bind, frame(0x01, 0, [0, 1], encodeMessage(measure, "request", "tea")));
  await clock.advance(50);
  const [, bound, reply] = framesOf(client.received());
  assert.deepEqual(bound?.payload, Buffer.of(0, 0));
  assert.deepEqual(reply?.payload, Buffer.of(1, ...encodeMessage(measure, "response", 3)));
});
