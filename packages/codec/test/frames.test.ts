import assert from "node:assert/strict";
import { once } from "node:events";
import { Duplex, Readable } from "node:stream";
import { describe, test } from "node:test";
import { runInNewContext } from "node:vm";
import { round } from "../fuzz/frames.ts";
import { seededRandom } from "../fuzz/support/random.ts";
import { decodeFrames, encodeFrame } from "../src/index.ts";

const hex = (text: string): Buffer => Buffer.from(text.replaceAll(" ", ""), "hex");
const hi = hex("00000002 6869");

async function textsOf(...args: Parameters<typeof decodeFrames>): Promise<string[]> {
  const texts: string[] = [];
  for await (const message of decodeFrames(...args)) texts.push(Buffer.from(message).toString());
  return texts;
}

describe("frames", () => {
  test("have the bytes of the specification", () => {
    assert.deepEqual(Buffer.from(encodeFrame(Buffer.from("hi"))), hi);
    assert.deepEqual([...encodeFrame(new Uint8Array(0))], [0, 0, 0, 0]);
    assert.deepEqual([...encodeFrame(new Uint8Array(0x01020304)).subarray(0, 4)], [1, 2, 3, 4]);
  });

  test("give the same messages and errors for any split of the bytes", async () => {
    for (let seed = 1; seed <= 60; seed++) await assert.doesNotReject(round(seededRandom(seed)), `seed ${seed}`);
  });

  test("that are cut short fail with their position", async () => {
    await assert.rejects(textsOf([hi, hex("0000")]), {
      code: "truncated",
      offset: 6,
      detail: "the frame at byte 6 is incomplete: the stream ended within its header",
    });
    await assert.rejects(textsOf([hex("00000002 68")]), /the stream ended after 5 of its 6 bytes$/);
  });

  test("that are too large fail at their header, and close the source", async () => {
    assert.deepEqual(await textsOf([hi], { maxMessageBytes: 2 }), ["hi"]);
    await assert.rejects(textsOf([hi], { maxMessageBytes: 1 }), { code: "limit" });
    const source = new Readable({ read() {} });
    source.push(hex("ffffffff"));
    await assert.rejects(textsOf(source), /announces 4294967295 bytes, but maxMessageBytes is 4194304: raise it/);
    assert.ok(source.destroyed);
  });

  test("leave a socket that was read to its end open for its unsent writes, and for a later error", async () => {
    const socket = new Duplex({ read() {}, write() {} });
    socket.write(hi);
    socket.push(hi);
    socket.push(null);
    assert.deepEqual(await textsOf(socket), ["hi"]);
    assert.equal(socket.destroyed, false);
    await new Promise((resolve) => socket.destroy(new Error("reset")).on("close", resolve));
  });

  test("close a socket after break, an oversized frame or a cut", async () => {
    for (const [ending, bytes] of Object.entries({ break: hi, limit: hex("ffffffff"), truncated: hex("00") })) {
      const socket = new Duplex({ read() {}, write() {} });
      const closed = once(socket, "close");
      socket.push(bytes);
      if (ending === "truncated") socket.push(null);
      if (ending === "break") for await (const _ of decodeFrames(socket)) break;
      else await assert.rejects(textsOf(socket), { code: ending });
      await closed;
    }
  });

  test("reserve memory for the bytes that have arrived, not for those that are announced", async () => {
    function* source(): Generator<Uint8Array> {
      const before = process.memoryUsage().arrayBuffers;
      yield hex("40000000");
      yield new Uint8Array(100);
      assert.ok(process.memoryUsage().arrayBuffers - before < 2 ** 24);
    }
    await assert.rejects(textsOf(source(), { maxMessageBytes: Infinity }), { code: "truncated" });
  });

  test("refuse anything but bytes, without printing it", async () => {
    for (const value of ["secret", [1], Float32Array.of(1), new ArrayBuffer(1), undefined]) {
      assert.throws(() => encodeFrame(value as never), /^TypeError: encodeFrame takes a Uint8Array, got \w+: convert/);
      await assert.rejects(textsOf([value as never]), /^TypeError: decodeFrames takes Uint8Array chunks/);
    }
    await assert.rejects(textsOf(Readable.from(["secret"])), /got String: read the stream without an encoding$/);
    for (const source of [hi, "readings.bin", null, Promise.resolve([hi])]) {
      assert.throws(() => decodeFrames(source as never), /^TypeError: .* response\.body or \[bytes\], got \w+$/);
    }
    for (const maxMessageBytes of [-1, Number.NaN, "10" as never]) {
      assert.throws(() => decodeFrames([], { maxMessageBytes }), RangeError);
    }
  });

  test("take bytes from another realm, as under Jest", async () => {
    const foreign = runInNewContext("Uint8Array.of(0, 0, 0, 1, 97)") as Uint8Array;
    assert.deepEqual(await textsOf([foreign, encodeFrame(foreign.subarray(4))]), ["a", "a"]);
  });

  test("own their memory, so a message's buffer shows no other message, and can be transferred", async () => {
    const messages = decodeFrames([Buffer.concat([hi, hi])]);
    const first = (await messages.next()).value as Uint8Array;
    assert.equal(Buffer.from(first.buffer).toString(), "hi");
    structuredClone(first, { transfer: [first.buffer as ArrayBuffer] });
    assert.deepEqual((await messages.next()).value, Uint8Array.of(104, 105));
  });

  test("are read on demand from a web stream that is not iterable, which leaving the loop cancels", async () => {
    const events: string[] = [];
    const stream = new ReadableStream<Uint8Array>(
      {
        pull(controller) {
          events.push("pull");
          controller.enqueue(hi);
        },
        cancel: () => void events.push("cancel"),
      },
      { highWaterMark: 0 },
    );
    const messages = decodeFrames({ getReader: () => stream.getReader() });
    assert.deepEqual((await messages.next()).value, Uint8Array.of(104, 105));
    await messages.return();
    assert.deepEqual(events, ["pull", "cancel"]);
    assert.equal(stream.locked, false);
  });

  test("pass on the error of their source", async () => {
    const reset = new Error("reset");
    const stream = new ReadableStream<Uint8Array>({
      start: (controller) => controller.enqueue(hex("00")),
      pull: (controller) => controller.error(reset),
    });
    await assert.rejects(textsOf({ getReader: () => stream.getReader() }), (error) => error === reset);
  });
});
