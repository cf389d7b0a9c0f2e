import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@pipit/simulation";
import { round } from "../../fuzz/websocket.ts";
import { clientFrame, scriptedServer } from "./frames.ts";

const text = (value: string): Buffer => Buffer.from(value);

test("the masked example of RFC 6455, section 5.7, reads as Hello", () => {
  const { stream, received } = scriptedServer();
  stream.onData(Buffer.from("828537fa213d7f9f4d5158", "hex"));
  assert.equal(received().toString(), "Hello");
});

test("random frames yield their payload however they are cut", () => {
  for (let seed = 0; seed < 200; seed++) round(seededRandom(seed));
});

test("the start of a frame of a terabyte is passed on at once", () => {
  const { stream, received } = scriptedServer();
  stream.onData(Buffer.from("82ff0000010000000000000000006162", "hex"));
  assert.equal(received().toString(), "ab");
});

test("writes at the boundaries of the length encodings are single binary frames", () => {
  const { stream, sent } = scriptedServer();
  const sizes = [125, 126, 65_535, 65_536];
  for (const size of sizes) stream.writeAll([new Uint8Array(1), new Uint8Array(size - 1)]);
  assert.deepEqual(
    sent().map(({ opcode, payload }) => [opcode, payload.length]),
    sizes.map((size) => [2, size]),
  );
});

for (const [problem, bytes, code = 1002] of [
  ["the frame is not masked", Buffer.of(0x82, 1, 65)],
  ["reserved bits are set, but no extension was negotiated", clientFrame(0xc2, text("a"))],
  ["expected binary messages, got text", clientFrame(0x81, text("a")), 1003],
  ["the close reason is not UTF-8", clientFrame(0x88, Buffer.of(3, 232, 0xff)), 1007],
  ["unexpected opcode 3", clientFrame(0x83, text("a"))],
  ["unexpected opcode 11", clientFrame(0x8b, text("a"))],
  ["unexpected opcode 0", clientFrame(0x80, text("a"))],
  ["unexpected opcode 2", Buffer.concat([clientFrame(0x02, text("")), clientFrame(0x82, text("a"))])],
  ["fragmented or oversized control frame", clientFrame(0x09, text("a"))],
  ["fragmented or oversized control frame", clientFrame(0x89, Buffer.alloc(126))],
  ["truncated close code", clientFrame(0x88, text("a"))],
  ["invalid frame length", Buffer.from("82ff800000000000000000000000", "hex")],
] as const) {
  test(`a violation closes with code ${code} and its cause: ${problem}`, () => {
    const { stream, sent, events, received } = scriptedServer();
    stream.onData(Buffer.concat([clientFrame(0x82, text("before")), bytes]));
    stream.onData(clientFrame(0x82, text("after")));
    stream.onClose(undefined);
    const message = `Invalid WebSocket frame: ${problem}`;
    assert.equal(received().toString(), "before");
    assert.deepEqual(sent(), [{ opcode: 8, payload: Buffer.concat([Buffer.of(code >> 8, code), text(message)]) }]);
    assert.deepEqual(events, ["socket end", "end", `close ${message}`]);
  });
}

test("a client that pings without reading gets only the latest pong, once it reads", () => {
  const { stream, sent, state } = scriptedServer();
  state.isFull = true;
  assert.equal(stream.write(text("reply")), false);
  for (let i = 0; i < 1000; i++) stream.onData(clientFrame(0x89, text(String(i))));
  assert.equal(sent().length, 1);
  stream.onDrain();
  assert.deepEqual(sent().slice(1), [{ opcode: 10, payload: text("999") }]);
});

test("after its close frame the server reads on, and ends the socket when the client has closed", () => {
  const { stream, sent, events, received } = scriptedServer();
  stream.end();
  stream.write(text("dropped"));
  stream.onData(clientFrame(0x82, text("late")));
  assert.deepEqual(events, []);
  stream.onData(Buffer.concat([clientFrame(0x88, Buffer.of(3, 232)), clientFrame(0x82, text("ignored"))]));
  assert.deepEqual(sent(), [{ opcode: 8, payload: Buffer.of(3, 232) }]);
  assert.equal(received().toString(), "late");
  assert.deepEqual(events, ["socket end", "end"]);
});

test("an idle connection is pinged twice within a proxy's timeout of 60 s, until it closes", async () => {
  const { stream, sent, clock } = scriptedServer();
  await clock.advance(60_000);
  stream.onClose(undefined);
  await clock.advance(60_000);
  assert.deepEqual(
    sent().map(({ opcode }) => opcode),
    [9, 9],
  );
});
