// Clients that break the rules or send too much, each beside a well-behaved one that must not notice.
import assert from "node:assert/strict";
import test from "node:test";
import { ErrorCode, Flag, FrameType } from "../src/http2/frames.ts";
import { HeaderBlock } from "../src/http2/hpack-encoder.ts";
import { Setting } from "../src/http2/settings.ts";
import { ask, type Http2World, type Http2WorldOptions, http2World, type ServedRequest } from "./support/http2-world.ts";
import { frame, number32, post, type RawHttp2 } from "./support/raw-http2.ts";

interface Abuse extends Http2WorldOptions {
  readonly name: string;
  /** What the stranger does. */
  readonly send: (stranger: RawHttp2, world: Http2World) => void | Promise<void>;
  /** The code of the GOAWAY that follows; undefined if the connection stays open. */
  readonly code: number | undefined;
  readonly also?: (stranger: RawHttp2, world: Http2World) => void;
}

const { enhanceYourCalm, protocolError, compressionError, flowControlError, frameSizeError, refusedStream } = ErrorCode;

/** Sends so many frames in pieces, so that neither end holds them all. */
async function flood(
  stranger: RawHttp2,
  world: Http2World,
  make: (index: number) => Buffer,
  count: number,
): Promise<void> {
  for (let sent = 0; sent < count && !stranger.ended; sent += 1000) {
    stranger.send(...Array.from({ length: 1000 }, (_, index) => make(sent + index)));
    await world.clock.advance(1);
  }
}

const never = (): void => undefined;

/** Requests of strangers are not read. */
const unread = [...post, "x-unread", "1"];
function leaveUnread({ head, stream }: ServedRequest): void {
  if (head.fields.includes("x-unread") && stream.handler !== undefined) stream.handler.onData = never;
}

const tooMany = 12_000;
const aPing = frame(FrameType.ping, 0, 0, Buffer.alloc(8));

const abuses: readonly Abuse[] = [
  {
    name: "a header block in more frames than 16",
    send(stranger) {
      stranger.send(frame(FrameType.headers, Flag.endStream, 1, Buffer.of(0x82)));
      for (let i = 0; i < 16; i++) stranger.send(frame(FrameType.continuation, 0, 1, Buffer.of(0x86)));
    },
    code: enhanceYourCalm,
  },
  {
    name: "a header block of more than 128 KiB",
    send(stranger) {
      stranger.send(frame(FrameType.headers, Flag.endStream, 1, Buffer.alloc(16_384, 0x82)));
      for (let i = 0; i < 8; i++) stranger.send(frame(FrameType.continuation, 0, 1, Buffer.alloc(16_384, 0x82)));
    },
    code: enhanceYourCalm,
  },
  {
    name: "a header block that is never finished",
    async send(stranger, { clock }) {
      stranger.send(frame(FrameType.headers, Flag.endStream, 1, Buffer.of(0x82)));
      await clock.advance(9000);
      assert.equal(stranger.goAwayCode(), undefined);
      await clock.advance(12_000);
    },
    code: enhanceYourCalm,
  },
  {
    name: "a frame that is never finished",
    async send(stranger, { clock }) {
      stranger.send(frame(FrameType.ping, 0, 0, Buffer.alloc(8)).subarray(0, 12));
      await clock.advance(21_000);
    },
    code: enhanceYourCalm,
  },
  {
    name: "another frame inside a header block",
    send: (stranger) => stranger.send(frame(FrameType.headers, 0, 1, Buffer.of(0x82)), aPing),
    code: protocolError,
  },
  {
    name: "a header bomb: one byte for each field of 4 KiB",
    send(stranger) {
      const large = Buffer.concat([Buffer.of(0x40, 1, 0x61, 0x7f, 0xa1, 0x1e), Buffer.alloc(4000, 0x76)]);
      stranger.send(frame(FrameType.headers, Flag.endHeaders | Flag.endStream, 1, large));
      stranger.send(frame(FrameType.headers, Flag.endHeaders | Flag.endStream, 3, Buffer.alloc(16_000, 0xbe)));
    },
    code: enhanceYourCalm,
  },
  {
    name: "an HPACK integer that never ends",
    send: (stranger) =>
      stranger.send(frame(FrameType.headers, Flag.endHeaders | Flag.endStream, 1, Buffer.alloc(10, 0xff))),
    code: compressionError,
  },
  {
    name: "rapid resets of requests whose handlers run on",
    limits: { maxStreams: 100 },
    serve: never,
    async send(stranger, world) {
      await flood(
        stranger,
        world,
        (index) =>
          Buffer.concat([stranger.request(2 * index + 1), frame(FrameType.rstStream, 0, 2 * index + 1, number32(8))]),
        1000,
      );
    },
    code: undefined,
    also(stranger, world) {
      assert.equal(world.requests.length, 100, "no more handlers than streams");
      assert.equal(stranger.resetCode(2 * 100 + 1), refusedStream);
    },
  },
  {
    name: "rapid resets of requests whose handlers end at once",
    limits: { maxResets: 1000 },
    serve: never,
    onHead: ({ session, stream }) => {
      if (stream.handler !== undefined) stream.handler.onReset = () => session.reset(stream, 0);
    },
    async send(stranger, world) {
      // Each that ends allows one more, so only streams that are reset before they end count.
      const make = (index: number): Buffer =>
        Buffer.concat([stranger.request(2 * index + 1), frame(FrameType.rstStream, 0, 2 * index + 1, number32(8))]);
      await flood(stranger, world, make, tooMany);
    },
    code: enhanceYourCalm,
  },
  ...Object.entries({
    SETTINGS: () => frame(FrameType.settings, 0, 0),
    PING: () => aPing,
    PRIORITY: () => frame(FrameType.priority, 0, 1, Buffer.of(0, 0, 0, 0, 1)),
    "WINDOW_UPDATE of the connection": () => frame(FrameType.windowUpdate, 0, 0, number32(1)),
    "frames of unknown types": () => frame(99, 0, 0, Buffer.alloc(3)),
  }).map(
    ([name, make]): Abuse => ({
      name: `a flood of ${name}`,
      send: (stranger, world) => flood(stranger, world, make, tooMany),
      code: enhanceYourCalm,
    }),
  ),
  {
    name: "a flood of RST_STREAM for a stream that has ended",
    async send(stranger, world) {
      stranger.send(stranger.request(1));
      await flood(stranger, world, () => frame(FrameType.rstStream, 0, 1, number32(8)), tooMany);
    },
    code: enhanceYourCalm,
  },
  {
    name: "a flood of empty DATA",
    async send(stranger, world) {
      stranger.send(stranger.request(1, 0, post));
      await flood(stranger, world, () => frame(FrameType.data, 0, 1), tooMany);
    },
    code: enhanceYourCalm,
  },
  {
    name: "a flood of changes of the window of many streams",
    serve: never,
    async send(stranger, world) {
      for (let i = 0; i < 50; i++) stranger.send(stranger.request(2 * i + 1));
      const make = (index: number): Buffer => {
        const value = 65_535 + (index % 2);
        return frame(
          FrameType.settings,
          0,
          0,
          Buffer.concat([Buffer.of(0, Setting.initialWindowSize), number32(value)]),
        );
      };
      await flood(stranger, world, make, 2000);
    },
    code: enhanceYourCalm,
  },
  {
    name: "a window that is opened byte by byte",
    async send(stranger, world) {
      stranger.send(frame(FrameType.settings, 0, 0, Buffer.of(0, Setting.initialWindowSize, 0, 0, 0, 0)));
      stranger.send(stranger.request(1, 0, post), frame(FrameType.data, Flag.endStream, 1, Buffer.alloc(10_000)));
      await flood(stranger, world, () => frame(FrameType.windowUpdate, 0, 1, number32(1)), 2000);
    },
    code: enhanceYourCalm,
  },
  {
    name: "more DATA than the window of a stream",
    limits: { streamWindowBytes: 65_535 },
    serve: never,
    onHead: leaveUnread,
    send(stranger) {
      stranger.send(stranger.request(1, 0, unread));
      for (let i = 0; i < 5; i++) stranger.send(frame(FrameType.data, 0, 1, Buffer.alloc(16_384)));
    },
    code: undefined,
    also: (stranger) => assert.equal(stranger.resetCode(1), flowControlError),
  },
  {
    name: "DATA that ignores the reduced initial window",
    limits: { connectionWindowBytes: 65_535 },
    serve: never,
    onHead: leaveUnread,
    async send(stranger, { clock }) {
      for (let id = 1; id < 20; id += 2) {
        stranger.send(stranger.request(id, 0, unread), frame(FrameType.data, 0, id, Buffer.alloc(16_384)));
        await clock.advance(5);
      }
    },
    code: undefined,
    also(stranger) {
      // Credit from before the SETTINGS stays valid, so less than two connection windows are accepted.
      const codes = Array.from({ length: 10 }, (_, index) => stranger.resetCode(2 * index + 1));
      assert.deepEqual(codes, [...new Array(6).fill(undefined), ...new Array(4).fill(flowControlError)]);
    },
  },
  {
    name: "responses that are held by a closed connection window",
    limits: { maxUnsentBytes: 100_000 },
    serve: ({ session, stream }) => {
      session.sender.sendHeaders(stream, new HeaderBlock([":status", "200"]), [], false);
      const start = session.sender.beginData();
      session.sender.writer.reserve(50_000);
      session.sender.writer.pos += 50_000;
      session.sender.endData(stream, start, true);
    },
    async send(stranger, { clock, requests }) {
      for (let i = 0; i < 10; i++) stranger.send(stranger.request(2 * i + 1));
      await clock.advance(100);
      // The gRPC layer delays the calls: see flow-control.long.test.ts.
      assert.equal(requests.length, 10);
      // The client is alive, and still takes nothing.
      for (let i = 0; i < 42; i++) {
        if (i < 29) assert.equal(stranger.goAwayCode(), undefined);
        stranger.send(frame(FrameType.ping, Flag.ack, 0, Buffer.alloc(8)));
        await clock.advance(1000);
      }
    },
    code: enhanceYourCalm,
  },
  {
    name: "more streams than are allowed",
    limits: { maxStreams: 10 },
    serve: never,
    send(stranger) {
      for (let i = 0; i < 12; i++) stranger.send(stranger.request(2 * i + 1));
    },
    code: undefined,
    also(stranger, world) {
      assert.equal(world.requests.length, 10);
      assert.equal(stranger.resetCode(21), refusedStream);
      assert.equal(stranger.resetCode(19), undefined);
    },
  },
  {
    name: "a frame above the announced size",
    send: (stranger) => stranger.send(frame(FrameType.data, 0, 1, Buffer.alloc(2_000_000)).subarray(0, 9)),
    code: frameSizeError,
  },
];

for (const { name, send, code, also, ...options } of abuses) {
  test(`bounded, while others are served: ${name}`, async () => {
    const world = await http2World(options);
    const honest = world.connect();
    const stranger = await world.stranger();
    await send(stranger, world);
    await world.clock.advance(20);
    assert.equal(stranger.goAwayCode(), code);
    assert.equal(stranger.ended, code !== undefined);
    also?.(stranger, world);
    const before = world.requests.length;
    const answer = ask(honest, Buffer.from("honest"));
    await world.clock.advance(20);
    assert.equal(honest.state, "ready");
    assert.equal(world.requests.length, before + 1);
    assert.equal(world.requests.at(-1)?.body.toString(), "honest");
    if (options.serve === undefined) assert.equal(answer.body.toString(), "honest");
  });
}

test("a client that speaks another protocol is told so", async () => {
  const world = await http2World();
  const stranger = await world.stranger({ hello: false });
  stranger.send(Buffer.from("PRI * HTTP/1.1"));
  await world.clock.advance(10);
  assert.equal(stranger.goAwayCode(), protocolError);
  assert.equal(stranger.ended, true);
});

test("a client that says nothing is not kept", async () => {
  const world = await http2World();
  const stranger = await world.stranger({ hello: false });
  await world.clock.advance(11_000);
  assert.equal(stranger.ended, true);
});

test("answers that nobody reads stop the reading, then end the connection", async () => {
  const world = await http2World({ limits: { maxUnsentBytes: 100_000 } });
  const honest = world.connect();
  const stranger = await world.stranger();
  stranger.stream.pause();
  for (let i = 0; i < 100; i++) {
    const ids = Array.from({ length: 400 }, (_, index) => 2 * (i * 400 + index) + 1);
    stranger.send(...ids.map((id) => stranger.request(id)));
    await world.clock.advance(5);
  }
  const served = world.requests.length;
  assert.ok(served < 40_000, `${served} of 40,000 requests were read`);
  await world.clock.advance(32_000);
  assert.equal(world.faults.length, 1);
  const answer = ask(honest, Buffer.from("honest"));
  await world.clock.advance(20);
  assert.equal(answer.body.toString(), "honest");
});
