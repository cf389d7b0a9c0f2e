import assert from "node:assert/strict";
import test from "node:test";
import { ErrorCode, Flag, FrameType, writeNumberFrame } from "../src/http2/frames.ts";
import { HeaderBlock } from "../src/http2/hpack-encoder.ts";
import { Answer, ask, http2World, sendBytes } from "./support/http2-world.ts";
import { frame, get, number32, post } from "./support/raw-http2.ts";

test("a server gets method, path, headers and body, and a client status, body and trailers", async () => {
  const world = await http2World();
  const connection = world.connect();
  const answer = new Answer();
  const stream = connection.open(answer, new HeaderBlock(post), ["x-one", "1"], false);
  sendBytes(connection.session, stream, Buffer.from("hello"), false);
  connection.session.sender.endBody(stream, new HeaderBlock(["x-last", "2"]));
  await world.clock.advance(20);
  const [request] = world.requests;
  assert.equal(request?.head.method, "POST");
  assert.equal(request.head.path, "/");
  assert.equal(request.head.authority, "test");
  assert.deepEqual(request.head.fields, ["x-one", "1"]);
  assert.deepEqual(request.trailers?.fields, ["x-last", "2"]);
  assert.equal(answer.status, 200);
  assert.equal(answer.body.toString(), "hello");
  assert.deepEqual(answer.trailers, ["x-size", "5"]);
  assert.equal(connection.session.openStreams, 0);
});

test("bodies of any size arrive whole, many at a time, whatever the windows and the pieces", async () => {
  for (const windowBytes of [1000, 65_535, 4_000_000]) {
    const limits = { streamWindowBytes: windowBytes, connectionWindowBytes: Math.max(windowBytes, 100_000) };
    const world = await http2World({ limits, pieceBytes: "random" });
    const connection = world.connect({ limits });
    const sizes = [0, 1, 999, 1000, 1001, 16_384, 40_000, 70_000, windowBytes * 3];
    const answers = sizes.map((size) => ask(connection, Buffer.alloc(size, String(size % 7))));
    await world.clock.advance(5000);
    for (const [index, answer] of answers.entries()) {
      const size = sizes[index] as number;
      assert.ok(answer.body.equals(Buffer.alloc(size, String(size % 7))), `${size} with ${windowBytes}`);
      assert.deepEqual(answer.trailers, ["x-size", String(size)]);
    }
  }
});

test("equal exchanges are the same whole or in pieces, and use up no window", async () => {
  for (const pieceBytes of [undefined, 700]) {
    const limits = { connectionWindowBytes: 70_000 };
    const world = await http2World({ limits, ...(pieceBytes === undefined ? {} : { pieceBytes }) });
    const connection = world.connect({ limits });
    const body = Buffer.alloc(5000, "x");
    for (let round = 0; round < 60; round++) {
      const answers = [ask(connection, body), ask(connection, Buffer.alloc(0)), ask(connection, body)];
      await world.clock.advance(20);
      assert.deepEqual(
        answers.map(({ status, body: { length }, trailers }) => [status, length, trailers]),
        [5000, 0, 5000].map((size) => [200, size, ["x-size", String(size)]]),
        `round ${round}`,
      );
    }
    assert.equal(connection.session.openStreams, 0);
  }
});

test("a stream's number may have its reserved bit set, whether its frames come together or not", async () => {
  for (const pieceBytes of [65_536, 5]) {
    const world = await http2World({ pieceBytes });
    const client = await world.stranger();
    for (const id of [1, 3, 5, 7]) {
      const body = frame(FrameType.data, Flag.endStream, id, Buffer.from("hello"));
      const request = Buffer.concat([client.request(id, 0, post), body]);
      if (id === 5) for (const pos of [5, request.length - body.length + 5]) request[pos] = 0x80;
      client.send(request);
      await world.clock.advance(5);
    }
    assert.deepEqual([world.requests.length, client.goAwayCode()], [4, undefined]);
  }
});

test("requests allow as many control frames, whether their frames come together or not", async () => {
  const answered: number[] = [];
  for (const pieceBytes of [65_536, 5]) {
    const world = await http2World({ pieceBytes, limits: { maxControlFramesPerCall: 50 } });
    const client = await world.stranger();
    for (let id = 1; id < 20; id += 2) {
      client.send(client.request(id, 0, post), frame(FrameType.data, Flag.endStream, id));
      await world.clock.advance(5);
    }
    client.send(...Array.from({ length: 12_000 }, () => frame(FrameType.ping, 0, 0, Buffer.alloc(8))));
    await world.clock.advance(5);
    assert.equal(client.goAwayCode(), ErrorCode.enhanceYourCalm);
    answered.push(client.frames().filter(({ type }) => type === FrameType.ping).length);
  }
  assert.equal(answered[0], answered[1]);
});

test("a peer that does not read is sent no more than its window, and others go on", async () => {
  const world = await http2World();
  const connection = world.connect({ limits: { streamWindowBytes: 100_000 } });
  const slow = new Answer();
  const stream = connection.open(slow, new HeaderBlock(post), [], false);
  sendBytes(connection.session, stream, Buffer.alloc(1_000_000), true);
  await world.clock.advance(1000);
  assert.equal(slow.body.length, 100_000);
  const quick = ask(connection, Buffer.from("quick"));
  await world.clock.advance(20);
  assert.equal(quick.body.toString(), "quick");
  slow.onPart = (bytes) => connection.session.consume(stream, bytes);
  connection.session.consume(stream, slow.body.length);
  await world.clock.advance(1000);
  assert.equal(slow.body.length, 1_000_000);
});

test("a producer waits for room, and is told when there is some", async () => {
  let written = 0;
  const world = await http2World({
    onHead({ session, stream }) {
      session.sender.sendHeaders(stream, new HeaderBlock([":status", "200"]), [], false);
      const write = (): void => {
        while (session.sender.isWritable(stream) && written < 10_000_000) {
          sendBytes(session, stream, Buffer.alloc(10_000), false);
          written += 10_000;
        }
        if (written === 10_000_000) session.sender.endBody(stream);
      };
      write();
      if (stream.handler !== undefined) stream.handler.onWritable = write;
    },
    serve: () => undefined,
  });
  const connection = world.connect({ limits: { streamWindowBytes: 100_000 } });
  const answer = new Answer();
  const stream = connection.open(answer, new HeaderBlock(get), [], true);
  await world.clock.advance(1000);
  assert.ok(written < 400_000, `${written} bytes were written for a reader that does not read`);
  answer.onPart = (bytes) => connection.session.consume(stream, bytes);
  connection.session.consume(stream, answer.body.length);
  await world.clock.advance(10_000);
  assert.equal(answer.body.length, 10_000_000);
  assert.ok(answer.ended);
});

test("a client's reset reaches the handler, and the other streams go on", async () => {
  const world = await http2World({ serve: () => undefined });
  const connection = world.connect();
  const answer = new Answer();
  const stream = connection.open(answer, new HeaderBlock(post), [], false);
  await world.clock.advance(10);
  connection.session.reset(stream, ErrorCode.cancel);
  await world.clock.advance(10);
  assert.equal(world.requests[0]?.resetCode, ErrorCode.cancel);
  assert.equal(connection.state, "ready");
  assert.equal(answer.resetCode, undefined);
});

test("a client leaves a fast stream of small messages, and the other streams go on", async () => {
  const world = await http2World({
    serve({ session, stream, body }) {
      session.sender.sendHeaders(stream, new HeaderBlock([":status", "200"]), [], false);
      const count = Number(Buffer.concat(body).toString());
      for (let i = 0; i < count; i++) sendBytes(session, stream, Buffer.from("small"), false);
    },
  });
  const connection = world.connect();
  const other = ask(connection, Buffer.from("1"));
  const answer = new Answer();
  const stream = connection.open(answer, new HeaderBlock(post), [], false);
  answer.onPart = () => connection.session.reset(stream, ErrorCode.cancel);
  sendBytes(connection.session, stream, Buffer.from("20000"), true);
  await world.clock.advance(20);
  assert.equal(answer.body.toString(), "small");
  assert.equal(connection.state, "ready");
  assert.equal(other.resetCode, undefined);
});

test("a server that ends a stream of small messages early takes what is on its way", async () => {
  const world = await http2World({
    onHead: ({ session, stream }) => session.sender.sendHeaders(stream, new HeaderBlock([":status", "200"]), [], true),
  });
  const client = await world.stranger();
  const message = frame(FrameType.data, 0, 1, Buffer.from("small"));
  client.send(client.request(1, 0, post), ...Array.from({ length: 20_000 }, () => message));
  await world.clock.advance(20);
  assert.equal(client.goAwayCode(), undefined);
});

test("a server may give credit for every few KiB that it reads", async () => {
  const world = await http2World({
    onHead({ session, stream }) {
      const { handler } = stream;
      if (handler === undefined) return;
      handler.onData = (_bytes, start, end) => {
        for (let pos = start; pos < end; pos += 2048) {
          for (const id of [0, stream.id]) {
            writeNumberFrame(session.sender.reserve(0), FrameType.windowUpdate, id, Math.min(2048, end - pos));
          }
        }
      };
    },
  });
  const connection = world.connect();
  for (let i = 0; i < 30; i++) {
    ask(connection, Buffer.alloc(512 * 1024));
    await world.clock.advance(5);
  }
  assert.equal(world.requests.length, 30);
  assert.equal(connection.state, "ready");
});

test("a client may answer each small message by credit and a ping, as grpc-go does to measure the line", async () => {
  const world = await http2World({ serve: () => undefined });
  const client = await world.stranger();
  client.send(client.request(1));
  await world.clock.advance(5);
  const [{ session, stream }] = world.requests as [(typeof world.requests)[0]];
  session.sender.sendHeaders(stream, new HeaderBlock([":status", "200"]), [], false);
  for (let i = 0; i < 1500; i++) {
    sendBytes(session, stream, Buffer.from("small"), false);
    await world.clock.advance(2);
    client.send(frame(FrameType.windowUpdate, 0, 0, number32(5)), frame(FrameType.ping, 0, 0, Buffer.alloc(8)));
  }
  await world.clock.advance(5);
  assert.equal(client.goAwayCode(), undefined);
});

test("a long frame may take its time on a slow line, as long as some of it comes", async () => {
  const world = await http2World();
  const client = await world.stranger();
  const body = frame(FrameType.data, Flag.endStream, 1, Buffer.alloc(100_000, "a"));
  client.send(client.request(1, 0, post));
  for (let pos = 0; pos < body.length; pos += 10_000) {
    client.send(body.subarray(pos, pos + 10_000));
    await world.clock.advance(6000);
  }
  assert.equal(client.goAwayCode(), undefined);
  assert.equal(Buffer.concat(world.requests[0]?.body ?? []).length, 100_000);
});

test("a client may answer each message of a stream that it has left by one more reset, as Netty does", async () => {
  const world = await http2World({ serve: () => undefined });
  const client = await world.stranger();
  client.send(client.request(1));
  await world.clock.advance(5);
  const [{ session, stream }] = world.requests as [(typeof world.requests)[0]];
  session.sender.sendHeaders(stream, new HeaderBlock([":status", "200"]), [], false);
  for (let i = 0; i < 12_000; i++) sendBytes(session, stream, Buffer.from("small"), false);
  await world.clock.advance(5);
  const reset = frame(FrameType.rstStream, 0, 1, number32(ErrorCode.streamClosed));
  client.send(...Array.from({ length: 12_000 }, () => reset));
  await world.clock.advance(5);
  assert.equal(client.goAwayCode(), undefined);
});

test("the error of a closed connection has the server's reason", async () => {
  const world = await http2World({
    serve({ session }) {
      session.sender.writeGoAway(1, ErrorCode.enhanceYourCalm, "too_many_pings");
      world.clock.after(5, () => world.connections[0]?.destroy());
    },
  });
  const connection = world.connect();
  ask(connection, Buffer.from("1"));
  await world.clock.advance(20);
  assert.match(
    connection.lostBy?.message ?? "",
    /closed the connection: it reported ENHANCE_YOUR_CALM, "too_many_pings"$/,
  );
});

test("a response that ends before its request stops the request, and nothing else", async () => {
  const world = await http2World({
    onHead: ({ session, stream }) => session.sender.sendHeaders(stream, new HeaderBlock([":status", "413"]), [], true),
  });
  const connection = world.connect();
  const answer = new Answer();
  const stream = connection.open(answer, new HeaderBlock(post), [], false);
  for (let i = 0; i < 20; i++) {
    sendBytes(connection.session, stream, Buffer.alloc(50_000), false);
    await world.clock.advance(1);
  }
  assert.equal(answer.status, 413);
  assert.ok(answer.ended);
  assert.equal(connection.state, "ready");
  assert.equal(world.connections[0]?.session.openStreams, 0);
});

test("a draining server completes what it has, takes what was on its way, and closes", async () => {
  const world = await http2World({ serve: () => undefined });
  const connection = world.connect();
  const first = ask(connection, Buffer.from("first"));
  await world.clock.advance(10);
  world.connections[0]?.drain();
  const second = ask(connection, Buffer.from("second"));
  await world.clock.advance(10);
  assert.equal(connection.available, false);
  assert.equal(world.requests.length, 2);
  for (const { session, stream } of world.requests) {
    session.sender.sendHeaders(stream, new HeaderBlock([":status", "200"]), [], true);
  }
  await world.clock.advance(10);
  assert.ok(first.ended && second.ended);
  assert.equal(connection.state, "closed");
  assert.equal(connection.lostBy, undefined);
  await world.clock.advance(5000);
  assert.deepEqual(world.faults, [undefined]);
});

test("a draining server takes the requests of clients that answer its ping before they send them", async () => {
  const world = await http2World();
  const client = await world.stranger();
  world.connections[0]?.drain();
  await world.clock.advance(10);
  const pings = (): Buffer[] =>
    client.frames().flatMap(({ type, flags, payload }) => (type === FrameType.ping && flags === 0 ? [payload] : []));
  const pong = (): Buffer => frame(FrameType.ping, Flag.ack, 0, pings().at(-1));
  client.send(pong(), client.request(1)); // in the order of nghttp2
  await world.clock.advance(10);
  client.send(pong());
  await world.clock.advance(10);
  assert.deepEqual([world.requests.length, client.resetCode(1), client.ended], [1, undefined, true]);
});

test("a draining server ends even if the client never answers its ping", async () => {
  const world = await http2World();
  await world.stranger();
  world.connections[0]?.drain();
  await world.clock.advance(10_000);
  assert.deepEqual(world.faults, [undefined]);
});

test("all streams end when the connection is lost", async () => {
  const world = await http2World({ serve: () => undefined });
  const connection = world.connect();
  const answer = ask(connection, Buffer.from("lost"));
  await world.clock.advance(10);
  world.connections[0]?.destroy();
  await world.clock.advance(10);
  assert.equal(answer.resetCode, ErrorCode.cancel);
  assert.equal(connection.state, "closed");
});

test("a client opens no more streams than the server takes, and hears when there is room", async () => {
  const world = await http2World({ limits: { maxStreams: 2 }, serve: () => undefined });
  const connection = world.connect();
  await world.clock.advance(10);
  ask(connection, Buffer.from("1"));
  ask(connection, Buffer.from("2"));
  assert.equal(connection.available, false);
  await world.clock.advance(10);
  const [{ session, stream }] = world.requests as [(typeof world.requests)[0]];
  session.sender.sendHeaders(stream, new HeaderBlock([":status", "200"]), [], true);
  await world.clock.advance(10);
  assert.equal(connection.available, true);
});
