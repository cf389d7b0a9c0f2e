// Envoy sends the calls of all its clients on one connection. One client's bad calls must not fail those of another.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import * as http2 from "node:http2";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import { bytes, createClient, createServer, i32, service, struct, type Transport, unary } from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import { startEnvoy } from "../../../../../tooling/envoy.ts";
import { freePort } from "../../../../../tooling/free-port.ts";

const kiB = 1024;
const miB = 1024 * kiB;
const timeoutMs = 300_000;

const proto = parseProto(`syntax = "proto3"; package test;
  message Size { int32 size = 1; }
  message File { bytes data = 1; }
  service Files {
    rpc Get (Size) returns (File);
    rpc Put (File) returns (Size);
    rpc Hold (Size) returns (Size);
  }`);
const Size = struct({ size: i32 });
const File = struct({ data: bytes });
const Files = service("test.Files", { get: unary(Size, File), put: unary(File, Size), hold: unary(Size, Size) });

const transports: Record<string, () => Transport> = {
  gRPC: () => grpc({ proto }),
  Triple: () => dubbo({ proto }),
  Connect: () => http({ proto, httpVersion: "2" }),
};

/** Has stream windows of 64 KiB, so that Envoy does not buffer whole replies, and passes on 128 KiB of headers. */
function envoyConfig(port: number, serverPort: number, connectionWindowBytes: number): string {
  const extensions = "type.googleapis.com/envoy.extensions";
  const windows = `{ initial_stream_window_size: 65536, initial_connection_window_size: ${connectionWindowBytes} }`;
  return `
static_resources:
  listeners:
    - address: { socket_address: { address: 127.0.0.1, port_value: ${port} } }
      filter_chains:
        - filters:
            - name: http
              typed_config:
                "@type": ${extensions}.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: files
                use_remote_address: true
                max_request_headers_kb: 128
                common_http_protocol_options: { max_headers_count: 2000 }
                http2_protocol_options: ${windows}
                route_config:
                  virtual_hosts:
                    - { name: files, domains: ["*"], routes: [{ match: { prefix: / }, route: { cluster: files, timeout: 0s } }] }
                http_filters: [{ name: router, typed_config: { "@type": ${extensions}.filters.http.router.v3.Router } }]
  clusters:
    - name: files
      connect_timeout: 60s
      typed_extension_protocol_options:
        envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
          "@type": ${extensions}.upstreams.http.v3.HttpProtocolOptions
          explicit_http_config: { http2_protocol_options: ${windows} }
      load_assignment:
        cluster_name: files
        endpoints: [{ lb_endpoints: [{ endpoint: { address: { socket_address: { address: 127.0.0.1, port_value: ${serverPort} } } } }] }]`;
}

function connect(port: number, transport: Transport) {
  const client = createClient({ target: `127.0.0.1:${port}`, transport, retries: false, defaults: { timeoutMs } });
  return { files: client.service(Files), close: () => client.close({ graceMs: 0 }) };
}

interface Request {
  readonly headers: http2.OutgoingHttpHeaders;
  readonly body: Buffer;
}

/** Records the request of a call, so that a client which misbehaves can send it in any protocol. */
async function record(
  transport: Transport,
  call: (files: ReturnType<typeof connect>["files"]) => Promise<unknown>,
): Promise<Request> {
  const recorder = http2.createServer().listen(0, "127.0.0.1");
  await once(recorder, "listening");
  const client = connect((recorder.address() as AddressInfo).port, transport);
  const failed = assert.rejects(call(client.files));
  const [request] = (await once(recorder, "request")) as [http2.Http2ServerRequest];
  const body = await buffer(request);
  await Promise.all([client.close(), failed]);
  recorder.close();
  return { headers: { ...request.headers }, body };
}

/** Starts a server behind Envoy, with a good client whose first call stays open, and a client for bad calls. */
async function start(
  t: TestContext,
  transport: () => Transport,
  { maxUnsentBytes = 16 * miB, connectionWindowBytes = 24 * miB } = {},
) {
  const events = new EventEmitter();
  const peers = new Set<string>();
  const server = createServer({ limits: { maxUnsentBytes } }).handle(Files, {
    get({ size }, { peer }) {
      peers.add(peer.address);
      return { data: new Uint8Array(size) };
    },
    put: ({ data }) => ({ size: data.length }),
    async hold(request, { peer }) {
      peers.add(peer.address);
      events.emit("held");
      await once(events, "release");
      return request;
    },
  });
  const listener = await server.listen({ host: "127.0.0.1", transport: transport() });
  const port = await freePort();
  const envoy = await startEnvoy(envoyConfig(port, listener.port, connectionWindowBytes));
  const good = connect(port, transport());
  const bad = http2.connect(`http://127.0.0.1:${port}`, { maxSendHeaderBlockLength: miB, maxSessionMemory: 1000 });
  t.after(async () => {
    events.emit("release");
    bad.destroy();
    await good.close();
    await envoy.stop();
    await server.close({ graceMs: 0 });
  });
  const held = good.files.hold({ size: 7 }).catch((error: unknown) => error);
  await Promise.all([once(events, "held"), once(bad, "connect")]);
  bad.setLocalWindowSize(64 * miB);
  const open = (headers: http2.OutgoingHttpHeaders) =>
    bad.request(headers, { endStream: false }).on("error", () => undefined);
  return {
    open,
    /** Sends a request of the bad client, and waits for the response's headers. Leaves its body unread. */
    async send({ headers, body }: Request, moreHeaders?: http2.OutgoingHttpHeaders) {
      const stream = open({ ...headers, ...moreHeaders }).end(body);
      const [response] = (await once(stream, "response")) as [http2.IncomingHttpHeaders];
      return { stream, status: Number(response["grpc-status"] ?? response[":status"]) };
    },
    /** Checks that the good client's new calls succeed, and then the call that was open all the time. */
    async assertUnaffected() {
      for (const size of [1, 2 * miB]) assert.deepEqual(await good.files.put(await good.files.get({ size })), { size });
      events.emit("release");
      assert.deepEqual(await held, { size: 7 });
      assert.equal(peers.size, 1, "all calls shared one connection");
    },
  };
}

// Huffman coding does not shorten this character.
const filler = (size: number): string => "~".repeat(size);

const oversizedHeaders: Record<string, http2.OutgoingHttpHeaders> = {
  "a token of 42 kB": { authorization: filler(42_000) },
  "126 KiB in three headers": { a: filler(42 * kiB), b: filler(42 * kiB), c: filler(42 * kiB) },
  "a repeated header": { a: new Array<string>(90).fill(filler(1300)) },
  "10,000 cookies": { cookie: new Array<string>(10_000).fill("a=1").join("; ") },
};

for (const [name, transport] of Object.entries(transports)) {
  test(`oversized requests fail alone [${name}]`, { timeout: timeoutMs }, async (t) => {
    const proxy = await start(t, transport);
    const request = await record(transport(), (files) => files.get({ size: 1 }));
    for (const [what, headers] of Object.entries(oversizedHeaders)) {
      assert.equal((await proxy.send(request, headers)).status, name === "Connect" ? 431 : 8, what);
    }
    assert.notEqual((await proxy.send(request, { ":path": `/${filler(42_000)}` })).status, 200);
    const body = Buffer.alloc(5 * miB);
    body.writeUInt32BE(body.length - 5, 1);
    const { status } = await proxy.send({ ...request, body }, { "content-length": body.length });
    assert.equal(status, name === "Connect" ? 429 : 8);
    await proxy.assertUnaffected();
  });

  test(`stalled uploads and 126 MiB of unread replies block no other call [${name}]`, {
    timeout: timeoutMs,
  }, async (t) => {
    const proxy = await start(t, transport);
    const upload = await record(transport(), (files) => files.put({ data: new Uint8Array(3 * miB) }));
    for (let i = 0; i < 12; i++) {
      await new Promise((resolve) => proxy.open(upload.headers).write(upload.body.subarray(0, 300 * kiB), resolve));
    }
    const download = await record(transport(), (files) => files.get({ size: 3 * miB }));
    const unread = [];
    for (let i = 0; i < 42; i++) unread.push(await proxy.send(download));
    await proxy.assertUnaffected();
    for (const { stream } of unread) assert.ok((await buffer(stream)).length > 3 * miB);
  });
}

const excesses = [
  { limit: "8 × maxUnsentBytes", count: 1, options: { maxUnsentBytes: 64 * kiB } },
  { limit: "Envoy's connection window", count: 14, options: { connectionWindowBytes: miB } },
];

// Concurrent, because each waits 30 s or more for the resets.
test("too many unread replies are reset alone", { concurrency: true, timeout: timeoutMs }, async (parent) => {
  const tests = Object.entries(transports).flatMap(([name, transport]) =>
    excesses.map(({ limit, count, options }) =>
      parent.test(`beyond ${limit} [${name}]`, async (t) => {
        const proxy = await start(t, transport, options);
        const download = await record(transport(), (files) => files.get({ size: 2 * miB }));
        const { stream } = await proxy.send(download);
        const closed = new Promise((resolve) => stream.on("close", resolve));
        for (let i = 1; i < count; i++) await proxy.send(download);
        await proxy.assertUnaffected();
        let size = 0;
        stream.on("data", (part: Buffer) => (size += part.length));
        await closed;
        assert.ok(size < 2 * miB, `${size} bytes arrived`);
      }),
    ),
  );
  await Promise.all(tests);
});
