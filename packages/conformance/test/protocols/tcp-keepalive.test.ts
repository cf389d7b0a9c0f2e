// Asks Linux whether it will probe an idle connection. peers/vanished-clients shows what happens when the probes are lost.
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { test } from "node:test";
import { createClient, createServer, Health, tcp, type Transport } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { thrift } from "pipit/thrift";
import { until } from "../../../../tooling/until.ts";

const skip = process.platform !== "linux" && "Only Linux lists its sockets' timers in /proc/net/tcp";
const host = "127.0.0.1";
const pem = (name: string): string =>
  readFileSync(new URL(`../../../transport-tcp/test/certificates/${name}`, import.meta.url), "utf8");
const tls = { cert: pem("server.pem"), key: pem("server.key") };

/** Minutes until the kernel probes the peer of a socket, rounded up; undefined if it has no keepalive timer. */
function minutesUntilProbe(localPort: number, remotePort: number): number | undefined {
  const hex = (port: number): string => `0100007F:${port.toString(16).toUpperCase().padStart(4, "0")}`;
  // After the addresses come the state, the queues, and the timer: its kind, and its time in hundredths of a second.
  const row = new RegExp(`${hex(localPort)} ${hex(remotePort)} 01 \\S+ 02:(\\w+)`);
  const [, time] = row.exec(readFileSync("/proc/net/tcp", "utf8")) ?? [];
  return time === undefined ? undefined : Math.ceil(Number.parseInt(time, 16) / 6000);
}

const listeners: Record<string, readonly [create: () => Transport | Transport[] | undefined, minutes: number]> = {
  "the default transport": [() => undefined, 10],
  "tcp()": [() => tcp(), 10],
  "tcp() with TLS": [() => tcp({ tls }), 10],
  "tcp() with keepAliveMs": [() => tcp({ keepAliveMs: 180_000 }), 3],
  "grpc()": [() => grpc(), 10],
  "thrift()": [() => thrift(), 10],
  "dubbo()": [() => dubbo(), 10],
  "http()": [() => http({ webSocket: true }), 1],
  "a shared port": [() => [tcp(), grpc(), http({ webSocket: true })], 10],
  "a shared port with TLS": [() => [tcp(), grpc({ tls }), http({ webSocket: true })], 10],
};

for (const [name, [create, minutes]] of Object.entries(listeners)) {
  test(`a socket that ${name} accepts has TCP keepalive`, { skip }, async (t) => {
    const server = createServer();
    t.after(() => server.close({ graceMs: 0 }));
    const { port } = await server.listen({ host, transport: create() });
    const socket = connect(port, host).on("error", () => undefined);
    t.after(() => socket.destroy());
    await once(socket, "connect");
    await until(() => minutesUntilProbe(port, socket.localPort as number) === minutes);
  });
}

test("a client's socket has no TCP keepalive by default", { skip }, async (t) => {
  let clientPort = 0;
  const server = createServer({
    authenticate({ address }) {
      clientPort = Number(address.split(":")[1]);
      return address;
    },
  });
  t.after(() => server.close({ graceMs: 0 }));
  const transport = tcp();
  const { port } = await server.listen({ host, transport });
  const client = createClient({ target: `${host}:${port}`, transport });
  t.after(() => client.close());
  await client.service(Health).check({});
  await until(() => minutesUntilProbe(port, clientPort) === 10);
  assert.equal(minutesUntilProbe(clientPort, port), undefined);
});
