// What a server's options mean for WebSockets, on its own port and mounted in another HTTP server.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import {
  channel,
  type Context,
  createClient,
  type IdentifyRequest,
  Metadata,
  RpcError,
  type ServerOptions,
  serverStream,
  service,
  tcp,
  unary,
} from "pipit";
import { createLocals, http, httpHandler, type MountOptions } from "pipit/http";
import { webSocket } from "pipit/http/client";
import { tcpStreams } from "pipit/transport-tcp";
import { warningsOf } from "../../../tooling/warnings.ts";
import { webSocketOver } from "../../../packages/conformance/test/support/web-socket-client.ts";
import { Lab } from "./contract.ts";
import { labServer } from "./lab-server.ts";
import { failure } from "./scenarios.ts";

const Admin = service("browser.Admin", { tag: unary() });

for (const place of ["shared port", "mounted"]) {
  async function start(t: TestContext, httpOptions: MountOptions = {}, serverOptions: ServerOptions = {}) {
    const { server } = labServer(serverOptions);
    server.handle(Admin, { tag: (_request, { tag }) => tag || "none" });
    t.after(() => server.close({ graceMs: 0 }));
    let port: number;
    if (place === "mounted") {
      const anyone = serverOptions.identify === undefined ? { locals: createLocals(() => true) } : {};
      const site = createHttpServer().on("upgrade", httpHandler(server, { ...anyone, ...httpOptions }).upgrade);
      await once(site.listen(0, "127.0.0.1"), "listening");
      t.after(() => site.close());
      ({ port } = site.address() as AddressInfo);
    } else ({ port } = await server.listen({ transport: [tcp(), http({ ...httpOptions, webSocket: true })] }));
    const connect = (headers: Record<string, string> = {}, path = "") => {
      const client = createClient({
        target: `ws://127.0.0.1:${port}${path}`,
        transport: webSocketOver(tcpStreams(), headers),
      });
      t.after(() => client.close({ graceMs: 0 }));
      return { client, lab: client.service(Lab), admin: client.service(Admin) };
    };
    return { server, port, connect };
  }

  if (place === "mounted") {
    test("without identify or locals, nothing checks a handshake, so it is refused", async (t) => {
      const { lab } = (await start(t, { locals: undefined })).connect();
      const warnings = await warningsOf(async () => {
        assert.match((await failure(lab.echo({ text: "a" }))).message, /HTTP\/1.1 403 /);
      });
      assert.equal(warnings.length, 1);
      assert.match(warnings.join(), /option identify, or httpHandler the option locals.*createLocals\(\(\) => true\)/);
    });

    test("identify alone admits a handshake", async (t) => {
      const { admin } = (await start(t, {}, { identify: () => "ada" })).connect();
      assert.equal(await admin.tag(undefined), "none");
    });

    test("the text of a fault that the locals have wrapped is only logged", async (t) => {
      const locals = createLocals(() => Promise.reject(RpcError.from(new Error("db.internal is down"))));
      const { lab } = (await start(t, { locals })).connect();
      const warnings = await warningsOf(async () => {
        assert.match((await failure(lab.echo({ text: "a" }))).message, /HTTP\/1.1 500 (?![^]*db\.internal)/);
      });
      assert.match(warnings.join(), /db\.internal/);
    });

    test("of the errors that the locals forward, a handshake shows only the text of an answer", async (t) => {
      const cases = [
        [undefined, /HTTP\/1.1 403 [^]*db\.internal/, 0],
        ["JSON page", /HTTP\/1.1 403 (?![^]*db\.internal)/, 1],
        ["JDK exception", /HTTP\/1.1 403 (?![^]*db\.internal)/, 1],
        ["token service", /HTTP\/1.1 500 (?![^]*db\.internal)/, 1],
      ] as const;
      for (const [raisedBy, expected, warningCount] of cases) {
        const serverMessage = `No access to db.internal, says ${raisedBy ?? "a handler"}`;
        const nested = new RpcError("permission_denied", serverMessage, { serverMessage, handled: "yes", raisedBy });
        const { lab } = (
          await start(t, { locals: createLocals(() => Promise.reject(RpcError.forward(nested))) })
        ).connect();
        const warnings = await warningsOf(async () => {
          assert.match((await failure(lab.echo({ text: "a" }))).message, expected);
        });
        assert.equal(warnings.length, warningCount);
      }
    });
  }

  test(`an invalid or foreign handshake is rejected with its cause [${place}]`, async (t) => {
    const { connect, port } = await start(t, { origins: ["*"] });
    for (const [headers, expected] of [
      [{ "sec-websocket-version": "8" }, /HTTP\/1.1 426 [^]*sec-websocket-version: 13/],
      [{ "sec-websocket-key": "short" }, /HTTP\/1.1 400 [^]*Sec-WebSocket-Key/],
      [{ "sec-websocket-protocol": "chat" }, /HTTP\/1.1 400 [^]*subprotocol pipit.v1/],
      [{ origin: "https://other.example" }, /HTTP\/1.1 403 [^]*option origins/],
      [{ origin: "null" }, /HTTP\/1.1 403 /],
    ] as const) {
      await assert.rejects(connect(headers).lab.echo({ text: "a" }), {
        code: "unavailable",
        handled: "no",
        message: expected,
      });
    }
    const own = connect({ origin: `http://127.0.0.1:${port}`, "sec-websocket-protocol": "chat, pipit.v1" });
    assert.deepEqual(await own.lab.echo({ text: "a" }), { text: "a" });
  });

  test(`calls inherit the handshake's headers, and can replace only authorization [${place}]`, async (t) => {
    const { connect, port } = await start(
      t,
      {},
      { identify: ({ metadata }) => metadata.text("cookie") === "session=ada" && "ada" },
    );
    const { lab } = connect({ cookie: "session=ada", "x-user": "ada", authorization: "Basic proxy" });
    const seen = async (name: string) =>
      (await lab.header({ text: name }, { metadata: { [name]: "from the call" } })).text;
    assert.deepEqual(
      await Promise.all(
        ["cookie", "x-user", "x-forwarded-for", "origin", "sec-websocket-key", "authorization", "x-own"].map(seen),
      ),
      ["session=ada", "ada", "absent", "absent", "absent", "from the call", "from the call"],
    );
    assert.deepEqual(await lab.header({ text: "x-own" }), { text: "absent" });
    const forged = connect({ origin: `http://127.0.0.1:${port}` }).lab.echo(
      { text: "a" },
      { metadata: { cookie: "session=ada" } },
    );
    await assert.rejects(forged, { code: "unauthenticated" });
  });

  test(`a call fails if identify reads a header that only the call has set [${place}]`, async (t) => {
    const rolesOf = ({ metadata }: IdentifyRequest) => metadata.text("X-Roles") ?? "guest";
    for (const identify of [rolesOf, async (call: IdentifyRequest) => rolesOf(call)]) {
      const { connect } = await start(t, {}, { identify });
      const options = { metadata: { "x-roles": "admin" } };
      await assert.rejects(connect().lab.echo({ text: "a" }, options), {
        code: "invalid_argument",
        message: /"X-Roles"/,
      });
      await connect().lab.echo({ text: "a" }, { metadata: { "file-size": "3" } });
      await connect({ "x-roles": "member" }).lab.echo({ text: "a" }, options);
    }
  });

  test(`identify gets the handshake's headers and the call's credentials, and the handler gets all [${place}]`, async (t) => {
    let seen: Record<string, unknown> = {};
    function identify({ metadata }: IdentifyRequest): string {
      seen = Object.fromEntries(metadata);
      metadata.set("x-checked", "yes").append("x-notes", "checked").delete("x-secret");
      return "ada";
    }
    const { lab } = (await start(t, {}, { identify })).connect({ "x-user": "ada", baggage: "proxy" });
    const own = { baggage: "call", "file-size": "3", "x-checked": "forged", "x-notes": "forged", "x-secret": "1" };
    const metadata = { ...own, authorization: "Bearer a", cookie: "session=1" };
    const ofHandler = await Promise.all(
      Object.keys(own).map(async (text) => (await lab.header({ text }, { metadata })).text),
    );
    assert.deepEqual(ofHandler, ["call", "3", "yes", "checked", "absent"]);
    assert.deepEqual(
      ["x-user", "authorization", "cookie", "baggage", "file-size"].map((name) => seen[name]),
      ["ada", "Bearer a", "session=1", "proxy", undefined],
    );
  });

  test(`a call cannot replace a header of the handshake that is not ASCII [${place}]`, async (t) => {
    const { lab } = (await start(t)).connect({ "x-user": "José" });
    const { text } = await lab.header({ text: "x-user" }, { metadata: { "x-user": "admin" } });
    assert.equal(text, "Jos%C3%A9");
  });

  test(`set-cookie never reaches the client, and the server warns once per method [${place}]`, async (t) => {
    const Login = service("browser.Login", { unary: unary(), stream: serverStream() });
    const logIn = (fails: unknown, { replyMetadata, trailers }: Context): never[] => {
      for (const metadata of [replyMetadata, trailers]) metadata.setAll({ "set-cookie": "sid=1; HttpOnly", kept: "1" });
      if (fails === true)
        throw new RpcError("aborted", "No", { metadata: new Metadata({ "set-cookie": "sid=2; HttpOnly" }) });
      return [];
    };
    const { server, connect } = await start(t);
    server.handle(Login, { unary: logIn, stream: logIn });
    const login = connect().client.service(Login);
    const names: string[][] = [];
    const onMetadata = (metadata: Metadata | undefined) => void names.push([...(metadata ?? [])].map(([name]) => name));
    const options = { onMetadata, onEnd: ({ trailers }: { trailers?: Metadata | undefined }) => onMetadata(trailers) };
    const warnings = await warningsOf(async () => {
      await login.unary(false, options);
      await assert.rejects(login.unary(true, options), { code: "aborted" });
      for await (const _ of login.stream(false, options)) assert.fail("The stream is empty");
    });
    assert.deepEqual(
      names,
      Array.from({ length: 6 }, () => ["kept"]),
    );
    assert.deepEqual(
      warnings.map((text) => /^The set-cookie of (\S+) was not sent/.exec(text)?.[1]),
      ["browser.Login/unary", "browser.Login/stream"],
    );
  });

  test(`a * in basePath matches one segment of a handshake's path [${place}]`, async (t) => {
    const { connect } = await start(t, { basePath: "/rooms/*" });
    assert.equal(await connect({}, "/rooms/7").admin.tag(undefined), "none");
    assert.match((await failure(connect({}, "/rooms/7/x").admin.tag(undefined))).message, /HTTP\/1.1 404 /);
  });

  test(`a target reaches basePath with and without a trailing slash [${place}]`, async (t) => {
    const { connect } = await start(t, { basePath: "/rpc" });
    for (const path of ["/rpc", "/rpc/", "/rpc//"]) {
      assert.deepEqual(await connect({}, path).lab.echo({ text: "a" }), { text: "a" });
    }
  });

  test(`only the listed services can be called [${place}]`, async (t) => {
    const { lab, admin } = (await start(t, { services: [Lab] })).connect();
    assert.deepEqual(await lab.echo({ text: "a" }), { text: "a" });
    await assert.rejects(admin.tag(null), { code: "unimplemented" });
  });

  test(`a call's routing tag counts only with acceptTag [${place}]`, async (t) => {
    assert.equal(await (await start(t)).connect().admin.tag(null, { tag: "canary" }), "none");
    assert.equal(await (await start(t, { acceptTag: true })).connect().admin.tag(null, { tag: "canary" }), "canary");
    const { lab } = (await start(t)).connect({ "dubbo.tag": "canary" });
    assert.equal((await lab.header({ text: "dubbo.tag" }, { metadata: { "dubbo.tag": "canary" } })).text, "absent");
  });

  test(`maxConnections and maxMessageBytes apply [${place}]`, async (t) => {
    const { connect } = await start(t, {}, { maxConnections: 1, limits: { maxMessageBytes: 100_000 } });
    const { lab } = connect();
    await lab.echo({ text: "a" });
    await assert.rejects(lab.mirror({ data: new Uint8Array(100_001) }), { code: "resource_exhausted" });
    await assert.rejects(connect().lab.echo({ text: "a" }), { code: "unavailable", message: /maxConnections/ });
  });

  test(`a draining server completes open calls, refuses new ones, and then closes [${place}]`, async (t) => {
    const { connect, server } = await start(t);
    const lines = channel<{ text: string }>();
    const answers = connect().lab.chat(lines)[Symbol.asyncIterator]();
    await lines.send({ text: "before" });
    await answers.next();
    const closed = server.close({ graceMs: 600_000 });
    assert.equal((await failure(connect().lab.echo({ text: "a" }))).code, "unavailable");
    await lines.send({ text: "after" });
    assert.deepEqual((await answers.next()).value, { text: "AFTER" });
    lines.close();
    assert.equal((await answers.next()).done, true);
    await closed;
  });
}

test("without webSocket: true, a port accepts no WebSocket", async (t) => {
  const { server } = labServer();
  const { port } = await server.listen({ transport: http() });
  const client = createClient({ target: `ws://127.0.0.1:${port}`, transport: webSocketOver(tcpStreams()) });
  t.after(() => Promise.all([client.close(), server.close()]));
  await assert.rejects(client.service(Lab).echo({ text: "a" }), { code: "unavailable", message: /HTTP\/1.1 4\d\d / });
});

test("webSocket() names what is wrong with its options and targets", () => {
  const transport = webSocketOver(tcpStreams());
  assert.throws(() => webSocket({ WebSocket: {} as never }), /expected a WebSocket class/);
  assert.throws(() => createClient({ target: "/rpc", transport }), /a relative URL works only in a page/);
  assert.throws(
    () => createClient({ target: "wss://app.example/rpc?token=secret", transport }),
    /"wss:\/\/app.example\/rpc\?…": expected a URL/,
  );
});
