/** Freezes clients of a server in a pretended container, and judges the server by its peak resident memory. */
import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { after, test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient, type PipitClient, type RpcError } from "pipit";
import { noSocketFiles, socketPath } from "../../../../tooling/platform.ts";
import { bundled } from "../../../../packages/conformance/test/support/bundle.ts";
import { certificates, containerBytes, containerProtocols, Feeds, Files, longTimeouts } from "./container-contract.ts";
import type { Report } from "./container-server.ts";
import type { Protocol } from "./contract.ts";

const kib = 1024;
const mib = 1024 * kib;

const program = await bundled(new URL("./container-server.ts", import.meta.url));
after(() => program[Symbol.asyncDispose]());

/** What each frozen client asks for. */
interface Load {
  readonly bytes: number;
  readonly callCount: number;
  readonly clientCount?: number;
  /** Default: a different delay for each call. */
  readonly delayMs?: number;
  readonly isStream?: boolean;
  readonly cacheMib?: number;
  /**
   * If set, the handlers reply with one cached file, so that all garbage is Pipit's. The server must then leave this much of
   * the container free for the garbage of real handlers, whose peak depends on when V8's threads get to run.
   */
  readonly reservedMib?: number;
}

export const loads = {
  "large replies": { bytes: mib, callCount: 700 },
  "replies of a synchronous handler": { bytes: mib, callCount: 700, delayMs: 0 },
  "replies near the size limit": { bytes: 2900 * kib, callCount: 250 },
  "replies of 31 KiB, on five connections": { bytes: 31 * kib, callCount: 4000, clientCount: 5 },
  "replies of 60 KiB in one turn, on three connections": {
    bytes: 60 * kib,
    callCount: 4000,
    clientCount: 3,
    delayMs: -1,
  },
  "large replies, on five connections": { bytes: mib, callCount: 300, clientCount: 5 },
  "large stream items": { bytes: mib, callCount: 700, isStream: true },
  "large replies, beside a cache": { bytes: mib, callCount: 700, cacheMib: 100 },
  "large replies, on five connections beside a cache": { bytes: mib, callCount: 300, clientCount: 5, cacheMib: 100 },
  "large replies, beside a large cache": { bytes: mib, callCount: 700, cacheMib: 250, reservedMib: 100 },
  "large replies of one turn": { bytes: mib, callCount: 700, delayMs: -1 },
} as const satisfies Record<string, Load>;

/** Starts the server's process. Returns its socket's path, and a function that asks for its report. */
async function startServer(t: TestContext, protocol: string, { cacheMib = 0, reservedMib }: Load) {
  const path = socketPath();
  const child = fork(program.path, [protocol, path, String(cacheMib), String(reservedMib !== undefined)], {
    // The heap that Node chooses in such a container. Without the second flag, the machine's memory sizes the
    // young generation, at up to 192 MiB.
    execArgv: ["--max-old-space-size=256", "--max-semi-space-size=4"],
    env: { ...process.env, PIPIT_TEST_CERTIFICATES: certificates },
  });
  t.after(() => child.kill("SIGKILL"));
  const ended = once(child, "exit").then(() => []);
  async function receive<T>(): Promise<T> {
    const [message] = await Promise.race([once(child, "message"), ended]);
    return message ?? assert.fail("The server ran out of memory");
  }
  const report = (): Promise<Report> => (child.send("report", () => {}), receive());
  await receive();
  return { path, report };
}

/**
 * Relays connections to a Unix socket, because the kernel would buffer megabytes of a TCP connection. After `freeze`, it
 * reads nothing from the server. Unlike `Link`, it still passes new connections on, as HTTP/1.1 needs one for each call.
 */
async function startRelay(t: TestContext, path: string) {
  const sockets: Socket[] = [];
  let isFrozen = false;
  function pass(client: Socket): void {
    if (!relay.listening) return void client.destroy();
    // Unlike TCP, a Unix socket refuses connections while its backlog is full.
    const server = connect(path).on("error", ({ code }: NodeJS.ErrnoException) =>
      code === "EAGAIN" ? setTimeout(pass, 100, client) : client.destroy(),
    );
    server.on("connect", () => {
      client.pipe(server.on("close", () => client.destroy()));
      if (!isFrozen) server.pipe(client);
    });
    sockets.push(server);
  }
  const relay = createServer((client) => pass(client.on("error", () => {})));
  await once(relay.listen({ port: 0, host: "127.0.0.1", backlog: 4096 }), "listening");
  function close(): void {
    relay.close();
    for (const socket of sockets) socket.destroy();
  }
  function freeze(): void {
    isFrozen = true;
    for (const socket of sockets) socket.unpipe().pause();
  }
  t.after(close);
  return { port: (relay.address() as AddressInfo).port, freeze, close };
}

function connectClient(t: TestContext, protocol: Protocol, port: number): PipitClient {
  const { transport, clientTransport = transport, scheme = "" } = protocol;
  const client = createClient({
    target: `${scheme}127.0.0.1:${port}`,
    transport: clientTransport(),
    retries: false,
    defaults: { timeoutMs: 300_000 },
    limits: longTimeouts,
    connection: { connectTimeoutMs: 60_000 },
  });
  t.after(() => client.close({ graceMs: 0 }));
  return client;
}

async function read(client: PipitClient, bytes: number, delayMs = 0): Promise<void> {
  const { data } = await client.service(Files).read({ bytes, delayMs, isHealthy: true });
  assert.equal(data.length, bytes);
}

/** Starts the calls of a frozen client. Slow handlers all start before the first ends, and end in different turns. */
function flood(client: PipitClient, { bytes, callCount, delayMs, isStream }: Load): void {
  for (let i = 0; i < callCount; i++) {
    const order = { bytes, delayMs: delayMs ?? 1 + (i % 300), isHealthy: false };
    const call = isStream
      ? client.service(Feeds).download(order)[Symbol.asyncIterator]().next()
      : client.service(Files).read(order);
    call.catch(() => {});
  }
}

/** Defines the test of one protocol and load. */
export function testContainer(name: string, loadName: keyof typeof loads): void {
  const protocol = containerProtocols[name] as Protocol;
  const load: Load = loads[loadName];
  // Each call then has its own connection, so nothing tells the frozen client's replies from those of others.
  const isIndistinct = protocol.lacks?.includes("multiplexing") === true;
  // Each further frozen client takes a part of the room that the others have.
  const largeBytes = load.clientCount === undefined ? mib : 256 * kib;
  const healthySizes = isIndistinct ? [4000] : [4000, 50 * kib, largeBytes, largeBytes];

  test(`${name}: a server with 512 MiB survives unread ${loadName}, and serves others`, {
    skip: noSocketFiles,
  }, async (t) => {
    const server = await startServer(t, name, load);
    const healthy = connectClient(t, protocol, (await startRelay(t, server.path)).port);
    const failures: string[] = [];
    const serveHealthy = (): Promise<unknown> =>
      Promise.all(
        healthySizes.map((bytes) =>
          read(healthy, bytes).catch((error: RpcError) => failures.push(`${bytes} bytes: ${error.message}`)),
        ),
      );
    await serveHealthy();

    const relays = [];
    let report = await server.report();
    for (let i = 0; i < (load.clientCount ?? 1); i++) {
      const relay = await startRelay(t, server.path);
      relays.push(relay);
      const frozen = connectClient(t, protocol, relay.port);
      await read(frozen, 1);
      // A Pipit client learns the server's limits and methods in the first exchanges.
      await read(frozen, 1);
      relay.freeze();
      const before = report.produced;
      flood(frozen, load);
      // Until all handlers have run, or backpressure lets no more of them start.
      for (let quiet = 0; quiet < 5 && (report.sleeping > 0 || report.produced < before + load.callCount);) {
        await Promise.all([serveHealthy(), sleep(300)]);
        const { produced } = report;
        report = await server.report();
        quiet = report.produced === produced && produced > before && report.sleeping === 0 ? quiet + 1 : 0;
      }
    }
    await serveHealthy();
    const { peakBytes, produced, refused } = await server.report();
    t.diagnostic(`peak ${Math.round(peakBytes / mib)} MiB, ${refused} of ${produced} refused`);
    // The JSON text of a refused reply is such garbage already, and makes V8 collect that of the handlers sooner.
    const reservedMib = name === "HTTP/2" ? 0 : (load.reservedMib ?? 0);
    const maxBytes = containerBytes - reservedMib * mib;
    assert.ok(peakBytes < maxBytes, `The server took ${Math.round(peakBytes / mib)} MiB`);
    assert.deepEqual(failures, []);

    // The server notices the closed connections at some time, and then sends a burst of any client again.
    for (const relay of relays) relay.close();
    const burst = (): Promise<unknown> => Promise.all(Array.from({ length: 14 }, () => read(healthy, mib)));
    for (let attempt = 0; attempt < 100; attempt++) {
      if (await burst().catch(() => false)) return;
      await sleep(100);
    }
    await burst();
  });
}

/** Defines the test of a client that reads, and whose replies are all ready in the same turn. */
export function testBurst(name: string): void {
  test(`${name}: a server with 512 MiB sends 500 replies of 200 kB to a client that reads, twice`, {
    skip: noSocketFiles,
  }, async (t) => {
    // JSON has bytes in base64, which makes them a third longer.
    const isJson = ["HTTP/2", "HTTP/1.1", "mounted HTTP"].includes(name);
    const load = { bytes: isJson ? 150_000 : 200_000, callCount: 500 };
    const server = await startServer(t, name, load);
    const client = connectClient(t, containerProtocols[name] as Protocol, (await startRelay(t, server.path)).port);
    // The second burst finds the garbage of the first.
    for (let round = 0; round < 2; round++) {
      await Promise.all(Array.from({ length: load.callCount }, () => read(client, load.bytes, -1)));
    }
    const { peakBytes } = await server.report();
    t.diagnostic(`peak ${Math.round(peakBytes / mib)} MiB`);
    assert.ok(peakBytes < containerBytes, `The server took ${Math.round(peakBytes / mib)} MiB`);
  });
}
