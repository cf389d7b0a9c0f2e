import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { root } from "../tooling/repository.ts";

interface MessageFile {
  readonly entryOf: (message: Uint8Array) => Uint8Array;
  readonly messagesIn: (path: string) => AsyncIterable<Uint8Array>;
}

const folder = mkdtempSync(join(tmpdir(), "pipit-message-file-"));
after(() => rmSync(folder, { recursive: true, force: true }));
const source = /```ts\n(\/\/ message-file\.ts\n[^]*?)```/.exec(
  readFileSync(join(root, "docs/recipes.md"), "utf8"),
)?.[1];
writeFileSync(join(folder, "message-file.ts"), source ?? "");
const { entryOf, messagesIn } = (await import(pathToFileURL(join(folder, "message-file.ts")).href)) as MessageFile;

const messages = ["first", "", "third"].map((text) => Buffer.from(text));
const bytes = Buffer.concat(messages.map(entryOf));
/** Where each message ends. */
const ends = [13, 21, 34];

/** Reads a file with these bytes. Returns its messages, and its size afterwards. */
async function read(content: Uint8Array): Promise<{ texts: readonly string[]; size: number }> {
  const path = join(folder, "messages");
  rmSync(`${path}.broken`, { force: true });
  writeFileSync(path, content);
  const texts: string[] = [];
  for await (const message of messagesIn(path)) texts.push(message.toString());
  const { size } = statSync(path);
  assert.equal(existsSync(`${path}.broken`), size < content.length);
  return { texts, size };
}

test("the file of messages in docs/recipes.md gives those before any cut, and can be continued there", async () => {
  for (let length = 0; length <= bytes.length; length++) {
    const whole = ends.filter((end) => end <= length);
    const { texts, size } = await read(bytes.subarray(0, length));
    assert.deepEqual([texts, size], [messages.slice(0, whole.length).map(String), whole.at(-1) ?? 0]);
  }
});

test("it reads many small messages at once, and long ones whole", async () => {
  const sizes = [70_000, ...Array.from({ length: 5_000 }, (_, index) => index % 50), 65_528, 200_000, 1];
  const texts = sizes.map((size, index) => String(index % 10).repeat(size));
  assert.deepEqual((await read(Buffer.concat(texts.map((text) => entryOf(Buffer.from(text)))))).texts, texts);
});

test("it gives no message that was changed, or that is nothing but zeros", async () => {
  for (let at = 0; at < bytes.length; at++) {
    const damaged = Buffer.from(bytes);
    damaged[at] = (damaged[at] as number) ^ (1 << (at % 8));
    assert.deepEqual(
      (await read(damaged)).texts,
      messages.slice(0, ends.filter((end) => end <= at).length).map(String),
    );
  }
  assert.equal((await read(Buffer.concat([bytes, Buffer.alloc(100)]))).size, bytes.length);
});
