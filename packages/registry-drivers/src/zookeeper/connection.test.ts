import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { test } from "node:test";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { connectZooKeeper } from "./connection.ts";
import { juteFrames, JuteReader, JuteWriter } from "./jute.ts";

test("authenticates after the handshake and before the first request", async (t) => {
  // Like ZooKeeper, this server answers requests at once, but takes a while to create the session.
  const xids: number[] = [];
  const server = createServer((socket) => {
    const frames = juteFrames();
    const session = new JuteWriter().int(0).int(60_000).long(7n).bytes(new Uint8Array(16)).frame();
    let received = 0;
    socket.on("error", () => {});
    socket.on("data", (bytes: Buffer) => {
      for (const frame of frames.push(bytes)) {
        if (received++ === 0) {
          setTimeout(() => socket.write(session), 10);
          continue;
        }
        const xid = new JuteReader(frame).int();
        xids.push(xid);
        socket.write(new JuteWriter().int(xid).long(0n).int(0).frame());
      }
    });
  }).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");

  const connection = await connectZooKeeper({
    host: "127.0.0.1",
    port: (server.address() as AddressInfo).port,
    tls: undefined,
    digests: ["ada:secret"],
    session: { id: 0n, password: new Uint8Array(16), timeoutMs: 60_000 },
    clock: fakeClock(),
    onEvent() {},
    onClosed() {},
  });
  await connection.request(3, "/", (to) => to.text("/").bool(false));
  connection.end(new Error("done"));
  assert.equal(connection.session.id, 7n);
  assert.deepEqual(xids, [-4, 1]);
});
