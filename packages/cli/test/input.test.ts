import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { parseMessage, roundedDecimalIn } from "../src/remote/message-json.ts";
import { textInput } from "../src/shell/text-input.ts";

test("a message is read as editors and PowerShell save it, however its bytes arrive", async () => {
  const saved = '{"name":"Zoë"}\r\n';
  const forms = [
    Buffer.from(saved),
    Buffer.from(`\uFEFF${saved}`),
    Buffer.from(`\uFEFF${saved}`, "utf16le"),
    Buffer.from(saved, "utf16le"),
  ];
  for (const bytes of forms) {
    for (const cut of [0, 1, 2, 3, 11, bytes.length]) {
      const stream = new PassThrough();
      const read = textInput(stream).then(text);
      stream.write(bytes.subarray(0, cut));
      setImmediate(() => stream.end(bytes.subarray(cut)));
      assert.deepEqual(parseMessage(await read), { name: "Zoë" });
    }
  }
  const lines: unknown[] = [];
  const stream = new PassThrough();
  stream.end(Buffer.from(`\uFEFF${saved}${saved}`, "utf16le"));
  for await (const line of createInterface({ input: await textInput(stream) })) lines.push(parseMessage(line));
  assert.deepEqual(lines, [{ name: "Zoë" }, { name: "Zoë" }]);
});

test("no input at all is an empty message", async () => {
  const stream = new PassThrough();
  stream.end();
  assert.throws(() => parseMessage(""), /^UsageError|Error: The message is not valid JSON: it is empty$/);
  assert.equal(await text(await textInput(stream)), "");
  assert.equal(await text(await textInput(stream)), "");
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

test("an input of under two bytes is read, and its lines end", async () => {
  for (const input of ["5", ""]) {
    const stream = new PassThrough().end(input);
    const decoded = await textInput(stream);
    assert.equal(decoded.readableEnded, false);
    const lines: string[] = [];
    for await (const line of createInterface({ input: decoded })) lines.push(line);
    assert.equal(lines.join(), input);
  }
});

test("a decimal counts as rounded only if a number changes its digits", () => {
  const exact = '[0.1, 1.50, -0.0, 100.0, 1E+21, 1.5e-7, 12345678901234567890, "0.12345678901234567890"]';
  assert.equal(roundedDecimalIn(exact), undefined);
  for (const decimal of ["12345678901234567.89", "-0.12345678901234567890", "1e400", "1e-400"]) {
    assert.equal(roundedDecimalIn(`[0.1, {"a": ${decimal}}]`), decimal);
  }
});
