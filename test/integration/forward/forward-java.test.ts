// What a gateway's caller and its log get of Java's exceptions and enum constants.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  array,
  type Codec,
  createClient,
  createServer,
  enumeration,
  forward,
  type RpcError,
  type Server,
  serverStream,
  service,
  string,
  struct,
  tcp,
  type Transport,
  unary,
} from "pipit";
import { dubbo } from "pipit/dubbo";
import { http } from "pipit/http";
import { collect, failure } from "../../../packages/conformance/test/support/outcome.ts";

async function connect(t: TestContext, server: Pick<Server, "listen" | "close">, transport: Transport) {
  const client = createClient({ target: `127.0.0.1:${(await server.listen({ transport })).port}`, transport });
  t.after(() => Promise.all([client.close({ graceMs: 0 }), server.close({ graceMs: 0 })]));
  return client;
}

for (const [name, text, isHidden] of [
  ["java.io.IOException", "/srv/key.pem", true],
  ["java.sql.SQLException", "jdbc:mysql://db", true],
  ["java.lang.Exception", "Failed: java.sql.SQLException: jdbc:mysql://db", true],
  ["java.lang.RuntimeException", "org.springframework.jdbc.BadSqlGrammarException: SELECT", true],
  ["java.lang.RuntimeException", "org.postgresql.util.PSQLException: db.internal refused", true],
  ["java.lang.RuntimeException", "org.hibernate.exception.SQLGrammarException: SELECT", true],
  ["java.lang.RuntimeException", "io.netty.channel.ChannelException: db.internal is closed", true],
  ["java.lang.Exception", "Not saved.java.net.UnknownHostException: db.internal", true],
  ["javax.net.ssl.SSLException", "No name matching db.internal", true],
  ["java.rmi.RemoteException", "Connection refused to host: 10.0.0.7", true],
  ["java.lang.RuntimeException", "java.lang.Exception: java.nio.file.NoSuchFileException: /srv/key.pem", true],
  ["java.lang.RuntimeException", "java.lang.Exception: Sold out", false],
  ["java.lang.RuntimeException", "java.lang.IllegalStateException: Already paid", false],
  ["java.lang.Exception", "io.shop.Orders$SoldOutException: No tea", false],
  ["java.lang.Exception", "net.shop.RatioException: Too high", false],
  ["java.lang.Exception", "Not paid.Error 7", false],
  ["java.lang.Exception", "Sold out", false],
  ["java.lang.IllegalArgumentException", "The price must be positive", false],
  ["shop.BizException", "See shop.OtherException", false],
] as const) {
  test(`the text "${text}" of ${name} ${isHidden ? "is only logged" : "passes"}`, async (t) => {
    const Java = service("test.Java", { run: unary(string, string, { errors: { failed: struct({}, { name }) } }) });
    const provider = createServer().handle(Java, {
      run: (message, { error }) => Promise.reject(error("failed", {}, { message })),
    });
    const logged: unknown[] = [];
    const gateway = createServer({ onError: (error) => logged.push(error) });
    gateway.handle(Java, forward(await connect(t, provider, dubbo()), Java));
    const { error, code, message } = await failure((await connect(t, gateway, tcp())).service(Java).run(text));
    assert.deepEqual([error, code], ["failed", "failed_precondition"]);
    assert.deepEqual([message.includes(text), String(logged).includes(text)], [!isHidden, isHidden]);
  });
}

test("the text of a plain Exception is only logged if it repeats that of an I/O, network or SQL cause", async (t) => {
  const errors = { failed: struct({}, { name: "java.lang.Exception" }) };
  const Java = service("test.Java", { run: unary(string, string, { errors }) });
  const provider = createServer().handle(Java, {
    run: (message, { error }) => Promise.reject(error("failed", {}, { message })),
  });
  const backend = await connect(t, provider, dubbo());
  // Pipit's providers send no cause, so this adds it as the transport does for Java's.
  const withoutText = new Error("shop.StoreException", { cause: new Error("java.io.EOFException") });
  const root = new Error("java.net.UnknownHostException: db.internal", { cause: withoutText });
  const cause = new Error("shop.SoldOutException: No tea", {
    cause: new Error("java.sql.SQLException: jdbc:mysql://db", { cause: root }),
  });
  backend.use((request, next) =>
    next(request).catch((error: RpcError) => Promise.reject(Object.assign(error, { cause }))),
  );
  const gateway = createServer({ onError() {} }).handle(Java, forward(backend, Java));
  const { run } = (await connect(t, gateway, tcp())).service(Java);
  assert.doesNotMatch((await failure(run("Failed: jdbc:mysql://db"))).message, /jdbc/);
  assert.doesNotMatch((await failure(run("Failed: db.internal"))).message, /db\.internal/);
  assert.doesNotMatch((await failure(run("shop.SoldOutException: SELECT"))).message, /SELECT/);
  assert.doesNotMatch((await failure(run("shop.StoreException: SELECT"))).message, /SELECT/);
  for (const text of ["Could not save", "Failed: No tea"]) assert.equal((await failure(run(text))).serverMessage, text);
});

for (const [origin, idl, front] of [
  ["handwritten", undefined, http()],
  ["generated", { format: "java", files: {} }, http()],
  ["generated", { format: "java", files: {} }, tcp()],
] as const) {
  test(`the log names the remedies for a new enum constant, and both work [${origin}, ${front.name}]`, async (t) => {
    function contractWith(status: Codec<string>) {
      const Order = struct({ status }, { name: "shop.Order" });
      return service("shop.Orders", { list: unary(string, array(Order)), watch: serverStream(string, Order) }, { idl });
    }
    const list = () => [{ status: "LATE" }];
    const provider = createServer().handle(contractWith(enumeration<string[]>(["PAID", "LATE"])), {
      list,
      watch: list,
    });
    const backend = await connect(t, provider, dubbo());
    const logged: unknown[] = [];
    async function through(status: Codec<string>) {
      const Orders = contractWith(status);
      const gateway = createServer({ onError: (error) => logged.push(error) }).handle(Orders, forward(backend, Orders));
      return (await connect(t, gateway, front)).service(Orders);
    }

    const outdated = await through(enumeration<string[]>(["PAID"]));
    for (const error of [await failure(outdated.list("")), (await collect(outdated.watch(""))).error]) {
      assert.equal(error?.code, "internal");
      assert.doesNotMatch(error.message, /LATE|fallback/);
      assert.match(String(logged.shift()), /status.*"LATE".*`string`.*`fallback`/);
    }
    assert.deepEqual(await (await through(string)).list(""), [{ status: "LATE" }]);
    const withFallback = await through(enumeration<string[]>(["PAID", "OTHER"], { fallback: "OTHER" }));
    assert.deepEqual(await withFallback.list(""), [{ status: "OTHER" }]);
    assert.deepEqual(logged, []);
  });
}
