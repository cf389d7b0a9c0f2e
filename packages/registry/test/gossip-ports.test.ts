// Runs in its own process: it replaces the bind method of UDP sockets.
import assert from "node:assert/strict";
import { type BindOptions, Socket } from "node:dgram";
import { test } from "node:test";
import { gossipRegistry } from "@pipit/registry";

test("with port 0, gossip leaves a block of ports that Windows has reserved for UDP", async (t) => {
  const bind = Reflect.get(Socket.prototype, "bind") as (...args: unknown[]) => Socket;
  let first: number | undefined;
  const isReserved = (port: number): boolean => Math.abs(port - (first ??= port)) < 100;
  t.mock.method(Socket.prototype, "bind", function (this: Socket, where: BindOptions, ...rest: unknown[]) {
    if (!isReserved(where.port ?? 0)) return bind.call(this, where, ...rest);
    process.nextTick(() => this.emit("error", Object.assign(new Error("bind EACCES"), { code: "EACCES" })));
    return this;
  });
  await using registry = gossipRegistry({ port: 0 });
  assert.equal(isReserved((await registry.open()).port), false);
  await using fixed = gossipRegistry({ port: first });
  const close = t.mock.method(Socket.prototype, "close");
  await assert.rejects(fixed.open(), { code: "EACCES", message: /not reserved/ });
  assert.equal(close.mock.callCount(), 1, "the socket that could not be bound is closed");
});
