import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { parseMessage, roundedDecimalIn } from "../src/remote/message-json.ts";
import { linesOf, textOf } from "../src/shell/node-input.ts";

/** A stream that delivers each byte separately. */
function streamOf(bytes: Uint8Array): Readable {
  return Readable.from(
    Array.from(bytes, (byte) => Buffer.of(byte)),
    { objectMode: false },
  );
}

async function allLines(bytes: Uint8Array): Promise<string[]> {
  const lines: string[] = [];
  for await (const line of linesOf(streamOf(bytes))) lines.push(line);
  return lines;
}

test("standard input is UTF-8, with or without a byte order mark, however its bytes arrive", async () => {
  const line = '{"name":"Zoë\u2028🐦"}';
  for (const mark of ["", "\uFEFF"]) {
    assert.equal(await textOf(streamOf(Buffer.from(mark + line))), line);
    assert.deepEqual(await allLines(Buffer.from(`${mark}${line}\n${line}`)), [line, line]);
  }
});

test("standard input in another encoding is refused", async () => {
  for (const bytes of [Buffer.from('"Zoë"', "latin1"), Buffer.from('\uFEFF"Zoe"', "utf16le")]) {
    await assert.rejects(textOf(streamOf(bytes)), /Standard input is not valid UTF-8\. Save the file as UTF-8$/);
    await assert.rejects(allLines(bytes), /Standard input is not valid UTF-8/);
  }
});

test("no input at all is an empty message", async () => {
  assert.throws(() => parseMessage(""), /^UsageError|Error: The message is not valid JSON: it is empty$/);
  assert.equal(await textOf(streamOf(Buffer.of())), "");
  assert.deepEqual(await allLines(Buffer.of()), []);
});

test("what a shell or a word processor did to a message is named", () => {
  const cases: Readonly<Record<string, RegExp>> = {
    "'{name:Ada}'": /the shell did not remove the single quotes\. In sh/,
    "'{name:": /the shell did not remove the single quotes/,
    "{name:Ada}": /it has no double quotes; the shell may have removed them\. In sh/,
    "{“name”:“Ada”}": /it has “ in place of "$/,
    '{"name":}': /Unexpected token/,
    '{"name":"Zo\uFFFD"}': /not valid UTF-8\. Save the file as UTF-8$/,
  };
  for (const [message, words] of Object.entries(cases)) assert.throws(() => parseMessage(message), words);
});

test("a decimal counts as rounded only if a number changes its digits", () => {
  const exact = '[0.1, 1.50, -0.0, 100.0, 1E+21, 1.5e-7, 12345678901234567890, "0.12345678901234567890"]';
  assert.equal(roundedDecimalIn(exact), undefined);
  for (const decimal of ["12345678901234567.89", "-0.12345678901234567890", "1e400", "1e-400"]) {
    assert.equal(roundedDecimalIn(`[0.1, {"a": ${decimal}}]`), decimal);
  }
});
