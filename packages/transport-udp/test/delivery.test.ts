// Loss, duplication, reordering and restarts, in virtual time.
import assert from "node:assert/strict";
import { test } from "node:test";
import { string } from "@pipit/codec";
import { type RpcError, service, unary } from "@pipit/core";
import { sampleOf } from "../../../tooling/sample.ts";
import { At, Type } from "../src/format/datagram.ts";
import { maxSessionBytes, overheadBytes } from "../src/server/sessions.ts";
import { keyring, request, scene, serverAddress } from "./support/scene.ts";
import type { Datagram } from "./support/simulated-sockets.ts";

const badNetwork = { loss: 0.2, duplication: 0.2, reordering: 0.2, reorderingMs: 300 };
const isFromServer = ({ from }: Datagram): boolean => from.port === serverAddress.port;
const typesOf = (sent: readonly Datagram[]) => sent.map(({ bytes }) => bytes[At.type]);

test("the first call needs no handshake: two datagrams for a unary call, one for a one-way call", async () => {
  const { serve, connect, run, sockets, clock, runs } = scene();
  await serve();
  assert.equal(await run(connect().write(request("a"))), "a");
  const { client, report } = connect();
  await run(report(request("b")).then(() => client.close()));
  await clock.advance(5000);
  assert.deepEqual(typesOf(sockets.sent), [Type.request, Type.reply, Type.oneway]);
  assert.deepEqual(runs, ["a", "b"]);
});

for (const keys of [undefined, keyring(1)]) {
  const label = keys === undefined ? "without keys" : "with keys";

  test(`under 20 % loss, duplication and reordering, every call gets its own reply and runs once, ${label}`, async () => {
    for (const seed of sampleOf([1, 2, 3])) {
      const { serve, connect, run, runs, clock } = scene(seed, badNetwork, { keyring: keys });
      await serve();
      const { read, write, report } = connect();
      const worker = async (_: unknown, id: number): Promise<void> => {
        for (let i = 0; i < 6; i++) {
          const padding = i % 2 === 0 ? 900 : 0;
          assert.equal(await read(request(`r${id}/${i}`, padding, i * 20)), `r${id}/${i}${".".repeat(padding)}`);
          assert.equal(await write(request(`w${id}/${i}`, 0, i * 20)), `w${id}/${i}`);
          await report(request(`o${id}/${i}`));
        }
      };
      await run(Promise.all(Array.from({ length: 20 }, worker)));
      await clock.advance(1000);
      const once = runs.filter((text) => !text.startsWith("r"));
      assert.equal(new Set(once).size, once.length, `seed ${seed}`);
      assert.ok(runs.filter((text) => text.startsWith("o")).length > 70, "most one-way calls arrive");
    }
  });

  test(`no call runs twice while the server crashes and old datagrams come back, ${label}`, async () => {
    for (const seed of sampleOf([4, 5, 6])) {
      const { serve, crash, connect, run, runs, clock, sockets } = scene(seed, badNetwork, { keyring: keys });
      let server = await serve();
      const { write, report } = connect();
      const ends = new Map<string, string | undefined>();
      const worker = async (_: unknown, id: number): Promise<void> => {
        for (let i = 0; i < 12; i++) {
          const text = `${id}/${i}`;
          await report(request(`o${text}`), { waitForReady: true }).catch(() => undefined);
          const call = write(request(text, 0, 100), { waitForReady: true });
          ends.set(
            text,
            await call.then(
              (reply) => (reply === text ? "yes" : "wrong"),
              ({ handled }: RpcError) => handled,
            ),
          );
        }
      };
      const done = Promise.all(Array.from({ length: 8 }, worker));
      for (let round = 0; round < 4; round++) {
        await clock.advance(700);
        await crash(server);
        server = await serve({}, {}, round * 30);
        for (const datagram of Array.from(sockets.sent)) sockets.deliver(datagram);
      }
      await run(done);
      assert.equal(new Set(runs).size, runs.length, `seed ${seed}`);
      for (const [text, end] of ends) assert.ok(end === "maybe" || end === (runs.includes(text) ? "yes" : "no"), text);
      assert.ok([...ends.values()].filter((end) => end === "yes").length > 48);
      assert.ok([...ends.values()].includes("maybe"));
    }
  });

  test(`calls that start after a restart of the server succeed, ${label}`, async () => {
    const { serve, crash, connect, run, runs, clock } = scene(1, {}, { keyring: keys });
    let server = await serve();
    const { write, report } = connect();
    for (const call of [write, report, write]) {
      await run<unknown>(call(request(String(runs.length))));
      await clock.advance(50);
      await crash(server);
      server = await serve({}, {}, 50);
    }
    assert.deepEqual(runs, ["0", "1", "2"]);
  });

  test(`a fast sender of one-way calls reaches a restarted server again, ${label}`, async () => {
    const { serve, crash, connect, run, runs, clock } = scene(1, { maxLatencyMs: 1 }, { keyring: keys });
    const server = await serve();
    const { write, report } = connect();
    await run(write(request("first")));
    await crash(server);
    await serve();
    // Each challenge arrives after the client has forgotten the call that caused it.
    for (let burst = 0; burst < 4; burst++) {
      await run(Promise.all(Array.from({ length: 128 }, () => report(request(String(burst))))));
      await clock.advance(1.5);
    }
    await clock.advance(50);
    assert.equal(runs.filter((text) => text === "2").length, 128);
  });

  test(`a client that restarts on the same port never gets its predecessor's reply, ${label}`, async () => {
    const { serve, connect, run, sockets, clock } = scene(1, {}, { keyring: keys });
    await serve();
    const port = sockets.nextPort;
    const old = connect();
    await run(old.write(request("old")).then(() => old.client.close()));
    const replies = sockets.sent.filter(isFromServer);
    sockets.nextPort = port;
    const call = connect().write(request("new", 0, 100));
    await clock.advance(50);
    for (const reply of replies) sockets.deliver(reply);
    assert.equal(await run(call), "new");
  });

  test(`a client whose address changes keeps its session, ${label}`, async () => {
    const { serve, connect, run, sockets, runs } = scene(1, {}, { keyring: keys });
    await serve();
    const { write } = connect();
    await run(write(request("before")));
    const inside = (sockets.sent[0] as Datagram).from;
    const outside = { address: "10.9.9.9", port: 9 };
    // The request arrives, its reply is lost, and then a NAT gives the client another address.
    sockets.filter = (datagram) => {
      if (!runs.includes("during")) return true;
      const { to, from } = datagram;
      if (to.port === outside.port) void Promise.resolve().then(() => sockets.deliver({ ...datagram, to: inside }));
      if (from.port === inside.port) void Promise.resolve().then(() => sockets.deliver({ ...datagram, from: outside }));
      return false;
    };
    assert.equal(await run(write(request("during"))), "during");
    assert.deepEqual(runs, ["before", "during"]);
  });
}

test("a call whose reply was lost in a crash fails as maybe handled, unless it is safe", async () => {
  const { serve, crash, connect, run, failure, runs, clock, sockets } = scene();
  sockets.sendsIcmp = false;
  const server = await serve();
  const { read, write } = connect();
  const [safe, unsafe] = [read(request("safe", 0, 50)), write(request("unsafe", 0, 50))];
  await clock.advance(20);
  await crash(server);
  await serve({}, {}, 0);
  const { code, handled, message } = await failure(unsafe);
  assert.deepEqual([code, handled], ["unavailable", "maybe"]);
  assert.match(message, /has restarted or forgotten this client/);
  assert.equal(await run(safe), "safe");
  assert.deepEqual(runs.toSorted(), ["safe", "safe", "unsafe"]);
});

test("a server that has run out of memory for sessions forgets old ones, and their calls do not run again", async () => {
  const { serve, connect, run, runs, sockets, clock } = scene();
  await serve();
  const { write, report } = connect();
  await run(Promise.all([write(request("unary")), report(request("one-way"))]));
  await clock.advance(10);
  const requests = sockets.sent.filter((datagram) => !isFromServer(datagram));
  const first = requests[0] as Datagram;
  sockets.filter = () => false;
  for (let id = 0; id <= maxSessionBytes / overheadBytes.session; id++) {
    const bytes = new Uint8Array(first.bytes);
    new DataView(bytes.buffer).setBigUint64(At.session, BigInt(id));
    bytes[At.token] = 2;
    sockets.deliver({ ...first, bytes });
  }
  sockets.sent.length = 0;
  for (const datagram of requests) sockets.deliver(datagram);
  assert.deepEqual(typesOf(sockets.sent), [Type.challenge, Type.challenge], "the session was forgotten");
  sockets.filter = () => true;
  await clock.advance(100);
  assert.equal(await run(write(request("later"))), "later");
  assert.deepEqual(runs.toSorted(), ["later", "one-way", "unary"]);
});

test("a wrong clock costs one round trip, and loses no call", async () => {
  for (const skewMs of [-3_600_000, 3_600_000]) {
    const { serve, connect, run, runs, wallClock, clock } = scene();
    await serve();
    const skewed = { wallClock: () => wallClock() + skewMs };
    await run(connect({}, skewed).write(request("unary")));
    await run(connect({}, skewed).report(request("one-way")));
    await clock.advance(100);
    assert.deepEqual(runs, ["unary", "one-way"]);
  }
});

test("retransmissions back off to one a second, and a silent server is given up after the keepalive timeout", async () => {
  const { connect, failure, sockets, clock } = scene();
  const times: number[] = [];
  sockets.filter = ({ bytes }) => (bytes[At.type] === Type.request && times.push(clock.now()), false);
  const { message, handled } = await failure(connect().write(request("a"), { timeoutMs: 60_000 }));
  assert.match(message, /Keepalive timeout: no response from 10.0.0.1:7000 for 15\d{3} ms/);
  assert.equal(handled, "maybe");
  const gaps = times.slice(1).map((time, i) => time - (times[i] as number));
  assert.ok((gaps[0] as number) < 250 && (gaps[1] as number) > 300, String(gaps));
  assert.ok(Math.max(...gaps) <= 1025 && times.length < 24, String(gaps));
});

test("a client learns a round-trip time that exceeds its retransmission timeout", async () => {
  const { serve, connect, run, sockets, clock } = scene();
  await serve();
  sockets.filter = (datagram) => (clock.after(300, () => sockets.deliver(datagram)), false);
  const { write } = connect();
  for (let i = 0; i < 30; i++) await run(write(request("learning")));
  await clock.advance(2000);
  sockets.sent.length = 0;
  await run(write(request("a")));
  assert.deepEqual(typesOf(sockets.sent), [Type.request, Type.reply]);
});

test("a slow handler is not mistaken for a dead server, and runs once", async () => {
  const { serve, connect, run, runs } = scene();
  await serve();
  assert.equal(await run(connect().read(request("slow", 0, 40_000), { timeoutMs: 60_000 })), "slow");
  assert.deepEqual(runs, ["slow"]);
});

test("a client's keepalive timeout cancels its calls, except a once call, whose retry gets the reply", async () => {
  const { serve, connect, run, sockets, clock, runs } = scene();
  const Orders = service("test.Orders", {
    add: unary(string, string, { idempotency: "once" }),
    edit: unary(string, string),
  });
  async function handler(text: string, { signal }: { signal: AbortSignal }): Promise<string> {
    await new Promise<void>((resolve) => clock.after(20_000, resolve));
    runs.push(`${text} ${(signal.reason as RpcError | undefined)?.code ?? "done"}`);
    signal.throwIfAborted();
    return text;
  }
  (await serve()).handle(Orders, { add: handler, edit: handler });
  const { add, edit } = connect({ retry: { sharedReplyStore: true } }).client.service(Orders);
  const untilMs = clock.now() + 17_000;
  sockets.filter = (datagram) => !isFromServer(datagram) || clock.now() > untilMs;
  const options = { timeoutMs: 60_000 };
  const [added] = await run(Promise.allSettled([add("add", options), edit("edit", options)]));
  assert.deepEqual(runs.toSorted(), ["add done", "edit cancelled"]);
  assert.deepEqual(added, { status: "fulfilled", value: "add" });
});

test("a first burst of one-way calls arrives whole, although each waits for a token", async () => {
  const settings = { keyring: keyring(7), maxCallsInFlight: 1024 };
  const { serve, connect, run, clock, runs } = scene(1, { minLatencyMs: 1, maxLatencyMs: 1 }, settings);
  await serve();
  const { report } = connect();
  await run(Promise.all(Array.from({ length: 400 }, (_, i) => report(request(String(i))))));
  await clock.advance(5000);
  assert.equal(runs.length, 400);
});

test("one-way calls that wait for a token are not overtaken by later calls", async () => {
  const settings = { keyring: keyring(7), maxCallsInFlight: 1024 };
  const { serve, connect, run, clock, runs } = scene(1, { minLatencyMs: 40, maxLatencyMs: 40 }, settings);
  await serve();
  const { report } = connect();
  const calls: Promise<void>[] = [];
  // Five calls a millisecond, for longer than the first round trip.
  for (let i = 0; i < 600; i++) {
    calls.push(report(request(String(i))));
    if (i % 5 === 4) await clock.advance(1);
  }
  await run(Promise.all(calls));
  await clock.advance(5000);
  assert.equal(runs.length, 600);
});

test("calls beyond maxCallsInFlight wait in the client", async () => {
  const { serve, connect, run, clock, runs } = scene();
  await serve();
  const { write, report } = connect({}, { maxCallsInFlight: 4 });
  const calls = Array.from({ length: 10 }, (_, i) => write(request(String(i), 0, 100)));
  await clock.advance(50);
  assert.equal(runs.length, 4);
  await run(Promise.all([...calls, ...calls.map(() => report(request("one-way")))]));
  await clock.advance(50);
  assert.equal(runs.length, 20);
});

test("a draining server stays to repeat a lost reply, and refuses new calls", async () => {
  const { serve, connect, run, failure, sockets, clock } = scene();
  const server = await serve();
  const call = connect().write(request("last", 0, 20));
  await clock.advance(10);
  const closed = server.close();
  let lost = 0;
  sockets.filter = ({ bytes }) => bytes[At.type] !== Type.reply || lost++ > 0;
  const refused = await failure(connect({ retries: false }).write(request("late")));
  assert.deepEqual([refused.code, refused.handled], ["unavailable", "no"]);
  assert.equal(await run(call), "last");
  assert.equal(lost, 2);
  await run(closed);
});

test("a client with only one-way calls follows its target's name to a new address", async () => {
  const { serve, connect, run, sockets, clock, runs } = scene();
  await serve();
  sockets.sendsIcmp = false;
  sockets.names.set("collector", "10.0.0.9");
  const { report } = connect({ target: `collector:${serverAddress.port}` });
  await run(report(request("lost")));
  await clock.advance(25_000);
  assert.equal(sockets.nextPort, 40_001, "the socket stays while the name keeps its address");
  sockets.names.set("collector", serverAddress.address);
  await clock.advance(10_000);
  await run(report(request("found")));
  await clock.advance(100);
  assert.deepEqual(runs, ["found"]);
});

test("one-way calls wait while the send buffer is full, and are then sent once", async () => {
  const { serve, connect, run, sockets, clock, runs } = scene();
  await serve();
  const { report } = connect();
  await run(report(request("a")));
  sockets.isBackedUp = true;
  const calls = ["b", "c"].map((text) => report(request(text), { timeoutMs: 60_000 }));
  await clock.advance(20_000);
  assert.equal(sockets.sent.length, 1);
  sockets.isBackedUp = false;
  await run(Promise.all(calls));
  await clock.advance(100);
  assert.deepEqual([runs.toSorted(), sockets.sent.length], [["a", "b", "c"], 3]);
});

test("a notice that one datagram exceeds the path MTU fails no call", async () => {
  const { serve, connect, run, sockets, clock, runs } = scene();
  await serve();
  const { write } = connect({ retries: false });
  sockets.filter = (datagram) => {
    if (datagram.bytes.length < 1000) return true;
    // The kernel fragments the retransmission.
    sockets.filter = () => true;
    clock.after(1, () => sockets.notify(datagram, "EMSGSIZE"));
    return false;
  };
  const texts = ["a", "b".repeat(1000)];
  assert.deepEqual(await run(Promise.all(texts.map((text) => write(request(text, 0, 100))))), texts);
  assert.deepEqual(runs, texts);
});

test("a client keeps its socket while its callers cancel each call before the server answers", async () => {
  const { serve, connect, failure, clock, sockets } = scene();
  await serve();
  const { write } = connect();
  for (let i = 0; i < 10; i++) {
    const controller = new AbortController();
    clock.after(20, () => controller.abort());
    assert.equal((await failure(write(request("a", 0, 5000), { signal: controller.signal }))).code, "cancelled");
    await clock.advance(4000);
  }
  assert.ok(!typesOf(sockets.sent).includes(Type.close));
});
