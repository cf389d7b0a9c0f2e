import assert from "node:assert/strict";
import { test } from "node:test";
import { noBrowser, openPage } from "@pipit/nodes/browser";
import { createServer } from "pipit";
import { http } from "pipit/http";
import { pageScript, startSite } from "./lab-site.ts";
import { Texts } from "./text-contract.ts";
import type * as Page from "./text-page.ts";

declare const receiveTexts: typeof Page.receiveTexts;

const { origin } = await startSite(await pageScript(new URL("text-page.ts", import.meta.url)));

const rowsOf = (words: string): string[] => [
  words.repeat(1000),
  ...Array.from({ length: 1000 }, (_, i) => `${words} in row ${i}`),
];
const texts: Record<string, string[]> = {
  ascii: rowsOf("Hello there"),
  latin1: [...rowsOf("Grüße aus Köln"), String.fromCharCode(...Array.from({ length: 256 }, (_, unit) => unit))],
  utf8: rowsOf("\ufeffHello 🐦 and \ufffd there"),
  utf16: rowsOf("\ufeff你好世界今天天气很好你好世界今天天气很好🐦"),
};

test("a page gets text exactly, and has the browser decode it in large pieces", {
  skip: noBrowser,
  timeout: 120_000,
}, async (t) => {
  const reply = (name: string): string[] => texts[name] ?? [];
  await using server = createServer().handle(Texts, { codec: reply, types: reply });
  const { port } = await server.listen({ transport: http({ webSocket: true, origins: [origin] }) });
  const { page } = await openPage(t, origin);
  for (const [name, text] of Object.entries(texts)) {
    const call = { host: `127.0.0.1:${port}`, name };
    const { replies, built, decoderCalls } = await page.evaluate((given) => receiveTexts(given.host, given.name), call);
    assert.deepEqual(replies, [text, text, text, text], name);
    // One of the replies is CBOR, whose short non-ASCII strings cannot be cut from a large piece.
    const looped = text.filter((row) => row.length < 100 && /[^\x00-\x7f]/.test(row)).join("").length;
    assert.ok(built < looped + 2000, `JavaScript built ${built} characters of ${name}`);
    assert.ok(decoderCalls < 100, `${decoderCalls} calls of TextDecoder for ${name}`);
  }
});
