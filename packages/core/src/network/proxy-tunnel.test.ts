import assert from "node:assert/strict";
import { once } from "node:events";
import { Duplex } from "node:stream";
import { test } from "node:test";
import { openTunnel } from "./proxy-tunnel.ts";

const proxy = { host: "proxy", port: 1, isSecure: false, authorization: "" };

test("an international name is sent to the proxy as Punycode, and an absolute name stays absolute", () => {
  for (const [host, sent] of [
    ["bücher.example", "xn--bcher-kva.example"],
    ["shop.example.", "shop.example."],
  ] as const) {
    let request = "";
    const socket = new Duplex({ read() {}, write: (chunk) => void (request += String(chunk)) });
    void openTunnel(socket, proxy, host, 1);
    assert.equal(request, `CONNECT ${sent}:1 HTTP/1.1\r\nHost: ${sent}:1\r\n\r\n`);
  }
});

test("a proxy's response may follow 1xx responses and arrive in parts; the server's bytes after it are kept", async () => {
  const socket = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done() });
  const tunnel = openTunnel(socket, proxy, "shop", 1);
  const parts = ["HTTP/1.1 100 Continue\r\n", "\r\nHTTP/1.1 103\nA: b\n\nHTTP/1.0 200 OK\r", "\n\r", "\n\xff\x00"];
  for (const part of parts) socket.push(Buffer.from(part, "latin1"));
  await tunnel;
  const listeners = ["data", "end", "error"].map((event) => socket.listenerCount(event));
  assert.deepEqual([socket.isPaused(), listeners], [true, [0, 0, 1]]);
  assert.deepEqual(await once(socket.resume(), "data"), [Buffer.of(255, 0)]);
});

test("a tunnel fails unless the proxy answers 2xx, with headers that end within 16 KiB", async () => {
  const unfinished = (bytes: number): string => "HTTP/1.1 200 OK\r\nA: ".padEnd(bytes, "a");
  for (const [response, message] of [
    ["HTTP/1.1 407 Who?\r\n\r\n", /HTTP status 407$/u],
    ["SSH-2.0\r\n\r\n", /malformed/u],
    [unfinished(16_385), /malformed/u],
    [unfinished(16_384), /closed the connection/u],
  ] as const) {
    const socket = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done() });
    const tunnel = openTunnel(socket, proxy, "shop", 1);
    socket.push(response);
    socket.push(null);
    await assert.rejects(tunnel, message);
  }
});
