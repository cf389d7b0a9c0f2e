import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import dns from "node:dns";
import { getEventListeners, once } from "node:events";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import net, { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { tcp, tcpStreams } from "@pipit/transport-tcp";
import { peerOfSocket, tcpClient, tcpServer, TcpStream } from "@pipit/transport-tcp/internal";
import { noSocketFiles, socketPath } from "../../../tooling/platform.ts";
import { until } from "../../../tooling/until.ts";
import { patient, Station } from "./fixtures.ts";
import { captureWarnings } from "../../../tooling/warnings.ts";

const transport = tcpStreams();
const ignore = (): void => undefined;

describe("TCP", () => {
  test("listens on loopback unless told otherwise, and says where it really does", async () => {
    await using station = await Station.open(transport);
    assert.equal(station.listener.host, "127.0.0.1");
    assert.ok(station.listener.port > 0);
    assert.equal(station.address, `127.0.0.1:${station.listener.port}`);
  });

  test("both ends of a loopback connection are local and not secret", async () => {
    await using station = await Station.open(transport);
    const { near, far } = await station.pair(transport);
    for (const { peer } of [near.stream, far.stream]) assert.deepEqual([peer.local, peer.secure], [true, false]);
    assert.match(far.stream.peer.address, /^127\.0\.0\.1:\d+$/u);
  });

  test("an accepted socket lends one shared buffer to a handler that keeps copies", async () => {
    await using station = await Station.open(transport);
    const { near, far } = await station.pair(transport);
    const lent: Uint8Array[] = [];
    far.onBorrowed = (chunk) => {
      lent.push(chunk);
      far.onData(new Uint8Array(chunk));
    };
    const sent = new Uint8Array(1_000_000).map((_, at) => at % 251);
    near.write(new Uint8Array(sent));
    await far.received(sent.byteLength);
    assert.equal(Buffer.compare(far.bytes(), sent), 0);
    assert.ok(lent.length > 1);
    assert.equal(new Set(lent.map(({ buffer }) => buffer)).size, 1);
  });

  test("without the shared buffer, a large read is freed after it was lent", () => {
    const socket = new Socket();
    const chunk = Buffer.allocUnsafeSlow(65_536);
    const lengths: number[] = [];
    const handler = { onData: ignore, onDrain: ignore, onEnd: ignore, onClose: ignore };
    new TcpStream(socket, { address: "peer", secure: false, local: true }).start({
      ...handler,
      onBorrowed: ({ length }) => lengths.push(length),
    });
    socket.emit("data", chunk);
    socket.destroy();
    assert.deepEqual([...lengths, chunk.length], [65_536, 0]);
  });

  test("a handler that throws loses its connection and causes a warning, at either end", async () => {
    await using station = await Station.open(transport);
    for (const side of ["near", "far"] as const) {
      const pair = await station.pair(transport);
      const bug = new TypeError(`A bug at the ${side} end`);
      const closed = new Promise<Error | undefined>((resolve) => (pair[side].onClose = resolve));
      pair[side].onData = pair[side].onBorrowed = () => {
        throw bug;
      };
      await using warnings = await captureWarnings();
      pair[side === "near" ? "far" : "near"].write(Uint8Array.of(1));
      assert.equal((await closed)?.cause, bug);
      assert.deepEqual(await warnings.messages(), [bug.message]);
    }
  });

  test("a name with several addresses is tried until one answers", async () => {
    await using station = await Station.open(transport);
    const stream = await transport.connect(`localhost:${station.listener.port}`, patient());
    assert.equal(stream.peer.address, `localhost:${station.listener.port}`);
    station.probe(stream);
  });

  test("a name that does not exist is unavailable and says so", async (t) => {
    t.mock.method(dns.promises, "lookup", () => Promise.reject(Object.assign(new Error(), { code: "ENOTFOUND" })));
    await assert.rejects(transport.connect("no-such-host.invalid:1", patient()), {
      code: "unavailable",
      message: "Cannot connect to no-such-host.invalid:1: no such host name (ENOTFOUND)",
    });
  });

  test("only a name is looked up, and a connection leaves no listener on its signal", async (t) => {
    await using station = await Station.open(transport);
    t.mock.method(dns.promises, "lookup", async () => [{ address: "127.0.0.1", family: 4 }]);
    const events: string[] = [];
    const onLookup = (host: string) => (events.push(`asked ${host}`), () => void events.push("found"));
    const options = { ...patient(), onLookup };
    for (const host of ["127.0.0.1", "orders.invalid"])
      station.probe(await transport.connect(`${host}:${station.listener.port}`, options));
    assert.deepEqual([events, getEventListeners(options.signal, "abort")], [["asked orders.invalid", "found"], []]);
  });

  test("both ends disable Nagle's algorithm unless noDelay is false, and only a server probes by default", async (t) => {
    const spies = [t.mock.method(net, "connect"), t.mock.method(net, "createServer")];
    for (const [options, client, server] of [
      [{}, [true, 0], [true, 600_000]],
      [{ noDelay: false, keepAliveMs: 5000 }, [false, 5000], [false, 5000]],
    ] as const) {
      await using station = await Station.open(tcpStreams(options));
      await station.pair(tcpStreams(options));
      const used = spies.map(({ mock }) => mock.calls.at(-1)?.arguments[0] as net.ServerOpts);
      assert.deepEqual(
        used.map((each) => [each.noDelay, each.keepAliveInitialDelay]),
        [client, server],
      );
    }
  });

  test("a closed stream no longer counts towards maxStreams, and a failed accept does not end the listener", async (t) => {
    const createServer = t.mock.method(net, "createServer");
    await using station = await Station.open({
      ...transport,
      listen: (where, accept) => transport.listen(where, accept, { maxStreams: 1 }),
    });
    const server = createServer.mock.calls[0]?.result as net.Server;
    const { far } = await station.pair(transport);
    await Promise.all([
      once(server, "drop"),
      transport.connect(station.address, patient()).then((stream) => stream.destroy(), ignore),
    ]);
    for (const _ of [1, 2]) server.emit("error", new Error("accept EMFILE"));
    far.destroy();
    await until(() => new Promise((resolve) => server.getConnections((_, count) => resolve(count === 0))));
    await station.pair(transport);
  });

  test("a detached socket delivers the bytes that follow, and its stream reports nothing more", async () => {
    await using station = await Station.open(transport);
    const { near, far } = await station.pair(transport);
    const socket = far.stream.detach?.() as Socket;
    near.write(Uint8Array.of(1, 2));
    near.end();
    const chunks: Buffer[] = [];
    await once(
      socket.on("data", (chunk: Buffer) => chunks.push(chunk)),
      "end",
    );
    await once(socket.destroy(), "close");
    assert.deepEqual(
      [Buffer.concat(chunks), far.receivedBytes, far.isEnded, far.closeCount],
      [Buffer.of(1, 2), 0, false, 0],
    );
  });

  test("the peer of another server's socket is its address, or that server's Unix socket", async () => {
    const path = socketPath();
    for (const where of [{ host: "127.0.0.1", port: 0 }, { path }]) {
      const server = net.createServer().listen(where);
      await once(server, "listening");
      const client = net.connect(
        "path" in where ? where : { ...where, port: (server.address() as net.AddressInfo).port },
      );
      const [[socket]] = await Promise.all([once(server, "connection"), once(client, "connect")]);
      const { address, secure, local } = peerOfSocket(socket as Socket) ?? {};
      const expected = "path" in where ? [`unix:${path}`, true] : [`127.0.0.1:${client.localPort}`, false];
      client.destroy();
      server.close();
      assert.deepEqual([address, secure, local], [...expected, true]);
    }
    assert.equal(peerOfSocket(new Socket()), undefined);
    const remote = { remoteAddress: "::ffff:10.0.0.7", remotePort: 9 } as Socket;
    assert.deepEqual([peerOfSocket(remote)?.address, peerOfSocket(remote)?.local], ["10.0.0.7:9", false]);
  });

  test("a transport says whether it is encrypted, and rejects an unknown option", () => {
    const transports = [transport, tcpStreams({ tls: { serverName: "orders" } }), transport.withTls?.(["h2"])];
    assert.deepEqual(
      transports.map((each) => [each?.name, each?.isSecured, each?.serverName]),
      [
        ["tcp", false, undefined],
        ["tls", true, "orders"],
        ["tls", true, undefined],
      ],
    );
    assert.throws(() => tcp({ nodelay: true } as never), /tcp has no option "nodelay"/u);
  });

  test("each half of tcp() rejects the work of the other half", async () => {
    await assert.rejects(tcpClient().listen({}, {} as never), /^TypeError: This transport is for clients/u);
    assert.throws(() => tcpServer().connect("", {} as never), /^TypeError: This transport is for servers/u);
  });

  test("a port is an integer from 0 to 65535", async () => {
    // The empty host keeps a valid port from being bound.
    for (const port of [-1, 1.5, 65_536])
      await assert.rejects(transport.listen({ port, host: "" }, ignore), /Option port/u);
    for (const port of [0, 65_535]) await assert.rejects(transport.listen({ port, host: "" }, ignore), /option host/u);
  });

  test("a malformed address is invalid_argument", async () => {
    await assert.rejects(transport.connect("localhost", patient()), {
      code: "invalid_argument",
      message: 'Address "localhost": expected host:port, [v6]:port or unix:/path',
    });
  });

  test("listening at an address of another machine, or on no port, says so", async () => {
    await assert.rejects(transport.listen({ host: "192.0.2.1" }, ignore), {
      code: "invalid_argument",
      message: "Cannot listen on 192.0.2.1:0: this machine has no address 192.0.2.1",
    });
    await assert.rejects(transport.listen({ port: 65_536 }, ignore), {
      name: "RangeError",
      message: "Option port: expected an integer between 0 and 65535, got 65536",
    });
  });

  test("an empty host or path does not open the port to other machines", async () => {
    for (const [where, why] of [
      [{ host: "" }, 'option host is string "", expected an IP address or host name (default 127.0.0.1)'],
      [{ host: " " }, 'option host is string " ", expected an IP address or host name (default 127.0.0.1)'],
      [{ host: null as never }, "option host is null, expected an IP address or host name (default 127.0.0.1)"],
      [{ path: "" }, 'option path is string "", expected a path'],
    ] as const) {
      const message = `Cannot listen: ${why}`;
      await assert.rejects(transport.listen(where, ignore), { code: "invalid_argument", message });
    }
    await using station = await Station.open(transport, { host: " 127.0.0.1\r" });
    assert.equal(station.listener.host, "127.0.0.1");
  });

  test("a closed listener frees its port at once, though its streams live on", async () => {
    await using station = await Station.open(transport);
    const { near, far } = await station.pair(transport);
    await station.listener.close();
    const again = await transport.listen({ port: station.listener.port }, ignore);
    await again.close();
    near.write(Uint8Array.of(1));
    await far.received(1);
  });
});

describe("a Unix socket", { skip: noSocketFiles }, () => {
  test("both ends are local and secret", async () => {
    await using directory = new Directory();
    await using station = await Station.open(transport, { path: directory.path("a.sock") });
    const { near, far } = await station.pair(transport);
    for (const { peer } of [near.stream, far.stream]) {
      assert.deepEqual([peer.address, peer.local, peer.secure], [station.address, true, true]);
    }
    assert.equal(station.address, `unix:${directory.path("a.sock")}`);
  });

  test("its file goes with the listener", async () => {
    await using directory = new Directory();
    const listener = await transport.listen({ path: directory.path("a.sock") }, ignore);
    await listener.close();
    assert.equal(existsSync(directory.path("a.sock")), false);
  });

  test("a file that a dead process left is replaced", async () => {
    await using directory = new Directory();
    const path = directory.path("a.sock");
    const script = `require("node:net").createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, "SIGKILL"))`;
    spawnSync(process.execPath, ["-e", script]);
    assert.equal(existsSync(path), true);
    await using station = await Station.open(transport, { path });
    await station.pair(transport);
  });

  test("a file that is no socket is never touched", async () => {
    await using directory = new Directory();
    const path = directory.path("notes.txt");
    writeFileSync(path, "notes");
    await assert.rejects(transport.listen({ path }, ignore), { code: "already_exists" });
    assert.equal(existsSync(path), true);
  });

  test("a path that is too long, or in no directory, is refused with the reason", async () => {
    const long = `/tmp/${"x".repeat(120)}`;
    await assert.rejects(transport.listen({ path: long }, ignore), {
      code: "invalid_argument",
      message: /: the path is 125 bytes long, but the limit is 10[37]$/u,
    });
    await using directory = new Directory();
    writeFileSync(directory.path("file"), "");
    for (const [path, why] of [
      [directory.path("gone/a.sock"), "the directory does not exist"],
      [directory.path("file/a.sock"), "a path component is not a directory"],
    ] as const) {
      const message = `Cannot listen on unix:${path}: ${why}`;
      await assert.rejects(transport.listen({ path }, ignore), { code: "invalid_argument", message });
    }
  });

  test("on Windows, a path that cannot be bound is explained unless it names a pipe", async (t) => {
    await using directory = new Directory();
    const { platform } = process;
    Object.defineProperty(process, "platform", { value: "win32" });
    t.after(() => Object.defineProperty(process, "platform", { value: platform }));
    await assert.rejects(transport.listen({ path: directory.path("gone/a.sock") }, ignore), /that of a named pipe/u);
  });

  test("connecting to no file says so", async () => {
    await assert.rejects(transport.connect("unix:/no-such-directory/a.sock", patient()), {
      code: "unavailable",
      message: /^Cannot connect to unix:\/no-such-directory\/a\.sock: there is no socket at that path \(ENOENT\)$/u,
    });
  });
});

/** A directory of its own, gone at the end. */
class Directory implements AsyncDisposable {
  readonly #path = mkdtempSync(join(tmpdir(), "pipit-"));

  path(name: string): string {
    return join(this.#path, name);
  }

  [Symbol.asyncDispose](): Promise<void> {
    rmSync(this.#path, { recursive: true });
    return Promise.resolve();
  }
}
