import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { test } from "node:test";
import { eventually } from "../../../tooling/until.ts";
import { polling } from "./reset-table.ts";
import { ResettingRelay } from "./resetting-relay.ts";

/** Sends "ping", and returns what arrives until the connection closes, followed by the code of its error. */
function ping(port: number): Promise<string> {
  return new Promise((resolve) => {
    let received = "";
    const socket = connect(port, "127.0.0.1").setEncoding("utf8");
    socket.on("data", (text: string) => (received += text));
    socket.on("error", (error: NodeJS.ErrnoException) => (received += ` ${error.code}`));
    socket.on("close", () => resolve(received)).write("ping");
  });
}

for (const [moment, received] of [
  ["before", ""],
  ["during", "po"],
  ["after", "pong"],
] as const) {
  test(`the relay resets both sides ${moment} a response, refuses a connection, and then works again`, async (t) => {
    const errors: unknown[] = [];
    let connections = 0;
    const server = createServer((socket) => {
      const isFirst = ++connections === 1;
      socket.on("data", () => (isFirst ? socket.write("pong") : socket.end("pong")));
      socket.on("error", (error: NodeJS.ErrnoException) => errors.push(error.code));
    });
    t.after(() => server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    await using relay = new ResettingRelay({ moment, response: 1 });
    const port = await relay.to((server.address() as AddressInfo).port);

    assert.equal(await ping(port), `${received} ECONNRESET`);
    assert.match(await ping(port), /^ E[A-Z]+$/);
    await eventually(async () => assert.equal(await ping(port), "pong"), polling);
    assert.deepEqual([connections, errors], [2, ["ECONNRESET"]]);
  });
}
