import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { test } from "node:test";
import { systemClock } from "@pipit/registry/internal";
import { NacosConnection } from "./connection.ts";

const settings = Buffer.from("000000040000000000", "hex");
/** An HTTP/2 GOAWAY frame that refuses all streams, which Node's own server cannot send. */
const goAway = (code: number) => Buffer.from(`000008070000000000000000000000000${code}`, "hex");

for (const [name, code] of Object.entries({ NO_ERROR: 0, INTERNAL_ERROR: 2 })) {
  test(`GOAWAY with ${name} fails the requests in flight, and the process survives`, {
    timeout: 120_000,
  }, async (t) => {
    const server = createServer((socket) => {
      let received = "";
      socket.on("error", () => {}).write(settings);
      socket.on("data", (chunk) => {
        received += chunk.toString();
        if (received.includes("LastRequest") && socket.writable) socket.end(goAway(code));
      });
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    t.after(() => server.close());
    const { port } = server.address() as AddressInfo;

    for (let count = 1; count <= 40; count++) {
      const connection = new NacosConnection({
        host: "127.0.0.1",
        port,
        tls: undefined,
        clock: systemClock,
        onPush() {},
      });
      const types = [...Array.from({ length: count }, () => "HealthCheckRequest"), "LastRequest"];
      await Promise.all(types.map((type) => assert.rejects(connection.request(type, {}))));
      assert.ok((await connection.ended) instanceof Error);
    }
  });
}
