import assert from "node:assert/strict";
import { createServer } from "node:net";
import { test } from "node:test";
import { consulRegistry } from "../src/consul/index.ts";
import { nacosRegistry } from "../src/nacos/index.ts";
import { listenOnLoopback } from "./remote/loopback-server.ts";

test("a service that the option names lacks is refused before it can delay other registrations", async () => {
  using server = await listenOnLoopback(createServer((socket) => socket.destroy()));
  const options = { names: { quotes: "q" }, onEvent() {} };
  for (const registry of [
    consulRegistry({ agent: `http://127.0.0.1:${server.port}`, ...options }),
    // Nacos serves gRPC 1,000 ports above its address.
    nacosRegistry({ servers: [`127.0.0.1:${server.port - 1000}`], ...options }),
  ]) {
    const registration = { id: "a", service: "orders", host: "127.0.0.1", port: 1 };
    await assert.rejects(registry.register(registration), { name: "TypeError", message: /orders/ });
    await registry.close();
  }
});
