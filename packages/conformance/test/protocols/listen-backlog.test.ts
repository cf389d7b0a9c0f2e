// A proxy sends its request without waiting for the server to accept the connection, and cannot retry after a reset.
import assert from "node:assert/strict";
import { once } from "node:events";
import { type ClientHttp2Session, connect, type OutgoingHttpHeaders } from "node:http2";
import { connect as connectSocket } from "node:net";
import { type TestContext, test } from "node:test";
import { type Clock, systemClock } from "@pipit/core";
import { dubbo } from "@pipit/dubbo";
import { grpc } from "@pipit/grpc";
import { http } from "@pipit/http";
import { parseProto } from "@pipit/protobuf";
import { createServer } from "@pipit/server";
import { virtualClock } from "@pipit/simulation";
import { tcp } from "@pipit/transport-tcp";

const proto = parseProto('syntax = "proto3";');
const ports = {
  grpc: () => [grpc({ proto })],
  triple: () => [dubbo()],
  http2: () => [http()],
  "shared port": () => [tcp(), grpc({ proto }), http()],
};

/** Opens an HTTP/2 connection. Its end is "GOAWAY", or the code of its error. */
function openSession(port: number) {
  const session = connect(`http://127.0.0.1:${port}`);
  const end = new Promise<string | undefined>((resolve) => {
    session.on("goaway", () => resolve("GOAWAY"));
    session.on("error", ({ code }: NodeJS.ErrnoException) => resolve(code));
    session.on("close", () => resolve("closed"));
  });
  return { session, end };
}

/** Opens a connection in every turn of the event loop, so that the backlog is never empty. */
function keepConnecting(port: number): Disposable {
  let next: NodeJS.Immediate;
  const open = (): void => {
    const socket = connectSocket(port, "127.0.0.1", () => socket.end());
    socket.on("error", () => undefined).resume();
    next = setImmediate(open);
  };
  open();
  return { [Symbol.dispose]: () => clearImmediate(next) };
}

/** Makes a request, and returns its HTTP status or the code of its error. */
function request(session: ClientHttp2Session, headers: OutgoingHttpHeaders): Promise<unknown> {
  return once(session.request({ ":path": "/livez", ...headers }).resume(), "response").then(
    ([response]: OutgoingHttpHeaders[]) => response?.[":status"],
    (error: unknown) => (error as NodeJS.ErrnoException).code,
  );
}

/** Whether the server has sent GOAWAY. It writes its frames in order, so the ack of a ping would come later. */
async function hasGoAway({ session, end }: ReturnType<typeof openSession>): Promise<boolean> {
  const ack = new Promise((resolve) => (session.destroyed ? undefined : session.ping(resolve)));
  return (await Promise.race([end, ack])) === "GOAWAY";
}

const forwarded = { "x-forwarded-for": "192.0.2.1" };

for (const [name, transports] of Object.entries(ports)) {
  /** Starts a server with a proxy's connection. The event loop turns, but time passes only by `clock`. */
  const start = async (t: TestContext) => {
    const clock = virtualClock();
    const after: Clock["after"] = (delayMs, fn) => (delayMs === 0 ? systemClock : clock).after(delayMs, fn);
    const server = createServer({ clock: { ...systemClock, now: () => clock.now(), after } });
    t.after(() => clock.runUntil(server.close()));
    const { port } = await server.listen({ transport: transports() });
    const proxy = openSession(port);
    assert.equal(await request(proxy.session, forwarded), 200);
    return { clock, server, port, proxy };
  };

  test(`a closing server answers a proxy's requests in its backlog [${name}]`, async (t) => {
    const { server, port } = await start(t);
    const statuses = Array.from({ length: 20 }, () => request(openSession(port).session, forwarded));
    // The sockets connect in the next tick, before the server can accept any.
    await new Promise((resolve) => process.nextTick(resolve));
    void server.close();
    assert.deepEqual(new Set(await Promise.all(statuses)), new Set([200]));
  });

  test(`the port is closed before a proxy gets GOAWAY, even if connections keep arriving [${name}]`, async (t) => {
    const { server, port, proxy } = await start(t);
    using _ = keepConnecting(port);
    void server.close();
    assert.equal(await proxy.end, "GOAWAY");
    assert.equal(await openSession(port).end, "ECONNREFUSED");
  });

  test(`a direct client gets GOAWAY at once, and a proxy within 1 s [${name}]`, async (t) => {
    const { clock, server, port, proxy } = await start(t);
    const direct = openSession(port);
    await request(direct.session, {});
    using _ = keepConnecting(port);
    void server.close();
    assert.deepEqual([await hasGoAway(direct), await hasGoAway(proxy)], [true, false]);
    await clock.advance(1000);
    await new Promise(setImmediate);
    assert.equal(await hasGoAway(proxy), true);
  });

  test(`another server can take the port without awaiting close [${name}]`, async (t) => {
    const { server, port } = await start(t);
    const next = createServer();
    t.after(() => next.close());
    await assert.rejects(next.listen({ port }), { code: "already_exists" });
    void server.close();
    assert.equal((await next.listen({ port })).port, port);
  });
}
