// Mistakes and habits of first use, mostly from Express and grpc-js. Each must work, or get a message with its cause.
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { type TestContext, test } from "node:test";
import {
  createClient,
  createServer,
  memoryRegistry,
  serverStream,
  service,
  string,
  struct,
  tcp,
  type Transport,
  unary,
} from "pipit";
import { dubbo } from "pipit/dubbo";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";

const Name = struct({ name: string });
const Greeter = service("Greeter", { greet: unary(Name, string) });
const Feed = service("Feed", { follow: serverStream(Name, string) });
const idl = parseThrift("service Greeter { string greet(1: string name) }");
const proto = parseProto('syntax = "proto3";');

async function listening(t: TestContext, transport: Transport | Transport[]): Promise<number> {
  const server = createServer();
  t.after(() => server.close());
  return (await server.listen({ transport })).port;
}

/** Collects the process warnings of a test. */
function warningsOf(t: TestContext): string[] {
  const warnings: string[] = [];
  t.mock.method(process, "emitWarning", (warning: string | Error) => void warnings.push(String(warning)));
  return warnings;
}

test("listen takes ports from environment variables, and an unset variable gives an ephemeral port", async (t) => {
  const env: NodeJS.ProcessEnv = { PUBLIC_PORT: "443" };
  const first = createServer();
  const { port } = await first.listen({ port: env["PORT"] });
  await first.close();
  env["PORT"] = String(port);
  const registry = memoryRegistry();
  const register = t.mock.method(registry, "register");
  const second = createServer({ registry }).handle(Greeter, { greet: ({ name }) => name });
  t.after(() => second.close());
  assert.equal((await second.listen({ port: env["PORT"], advertise: { port: env["PUBLIC_PORT"] } })).port, port);
  assert.equal(register.mock.calls[0]?.arguments[0].port, 443);
});

test("an HTTP/1 client is told which protocols the port serves", async (t) => {
  for (const [transport, names] of [
    [tcp(), "Pipit RPC"],
    [grpc({ proto }), "gRPC (HTTP/2)"],
    [dubbo(), "Dubbo Triple (HTTP/2)"],
    [[grpc({ proto }), dubbo()], "gRPC (HTTP/2) and Dubbo Triple (HTTP/2)"],
    [[thrift({ idl }), dubbo({ protocol: "dubbo" })], "Thrift and Dubbo"],
    [[tcp(), grpc({ proto })], "Pipit RPC and gRPC (HTTP/2)"],
  ] satisfies [Transport | Transport[], string][]) {
    const response = await fetch(`http://127.0.0.1:${await listening(t, transport)}/`);
    assert.equal((await response.text()).split(", not HTTP/1.")[0], `This port speaks ${names}`);
  }
});

test("a Thrift or Dubbo client at the wrong port names the server's protocol", async (t) => {
  const answering = async (bytes: string): Promise<number> => {
    const server = createTcpServer((socket) => socket.on("error", () => {}).once("data", () => socket.end(bytes)));
    t.after(() => void server.close());
    await once(server.listen(0, "127.0.0.1"), "listening");
    return (server.address() as AddressInfo).port;
  };
  const servers = [
    [await listening(t, tcp()), "Pipit's native protocol"],
    [await listening(t, grpc({ proto })), "HTTP/2 (as gRPC does)"],
    [await answering("HTTP/1.1 400 Bad Request\r\n\r\n"), "HTTP/1"],
    [await answering("\x15\x03\x01\x00\x02\x02\x46"), "TLS"],
    [await answering("-ERR unknown command\r\n"), 'a text protocol ("-ERR unknown command")'],
  ] as const;
  for (const [transport, own] of [
    [thrift({ idl }), "Thrift"],
    [dubbo({ protocol: "dubbo" }), "Dubbo"],
  ] as const) {
    for (const [port, other] of servers) {
      const client = createClient({ target: `127.0.0.1:${port}`, transport });
      const { message } = await failure(client.service(Greeter).greet({ name: "Ada" }));
      await client.close();
      assert.ok(message.includes(`the server answers in ${other}, not ${own}; check the port`), message);
    }
  }
});

test("IDL source text in place of a path is named as such, whatever its length", () => {
  for (const padding of ["", `\n// ${"x".repeat(5000)}`]) {
    assert.throws(() => grpc({ proto: `syntax = "proto3";${padding}` }), /got source text; pass parseProto\(text\)/);
    assert.throws(() => thrift({ idl: `service A {}${padding}` }), /got source text; pass parseThrift\(text\)/);
  }
  assert.throws(() => grpc({ proto: "my service/none.proto" }), /There is no file my service\/none\.proto$/);
});

test("a handler written for grpc-js gets a warning, and other handlers get none", (t) => {
  type Callback = (error: null, reply: string) => void;
  const warnings = warningsOf(t);
  createServer().handle(Greeter, { greet: ({ name }, context) => context.metadata.text("name") ?? name });
  assert.deepEqual(warnings, []);
  createServer().handle(Greeter, {
    greet: (call: { request: string }, callback: Callback) => callback(null, call.request),
  } as never);
  createServer().handle(Greeter, {
    greet: (_call: unknown, reply: Callback) => setImmediate(() => reply(null, "")),
  } as never);
  createServer().handle(Feed, {
    follow(call: { write(item: string): void }) {
      call.write("");
    },
  } as never);
  assert.deepEqual(
    warnings.map((warning) => /handler of (\S+) is written for grpc-js/.exec(warning)?.[1]),
    ["Greeter/greet", "Greeter/greet", "Feed/follow"],
  );
});

test("a client call with a callback is told that there are none", async (t) => {
  const server = createServer().handle(Greeter, { greet: ({ name }) => name });
  const client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
  t.after(() => client.close().then(() => server.close()));
  const untyped = (timeoutMs?: number) =>
    client.service(Greeter, timeoutMs === undefined ? {} : { timeoutMs }).greet as (
      ...args: unknown[]
    ) => Promise<string>;
  const callback = (): void => assert.fail("called");
  for (const call of [untyped(), untyped(60_000)]) {
    for (const args of [[callback], [{ name: "Ada" }, callback], [{ name: "Ada" }, {}, callback]])
      assert.throws(() => call(...args), /calls take no callback; await/);
    assert.equal(await call({ name: "Ada" }), "Ada");
  }
});
