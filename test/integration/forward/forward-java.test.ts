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
  RpcError,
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
import { warningsOf } from "../../../tooling/warnings.ts";

async function connect(t: TestContext, server: Pick<Server, "listen" | "close">, transport: Transport) {
  const client = createClient({ target: `127.0.0.1:${(await server.listen({ transport })).port}`, transport });
  t.after(() => Promise.all([client.close({ graceMs: 0 }), server.close({ graceMs: 0 })]));
  return client;
}

for (const [name, text, isHidden] of [
  ["java.io.IOException", "/srv/key.pem", true],
  ["javax.net.ssl.SSLException", "No name matching db.internal", true],
  ["java.lang.RuntimeException", "Access denied for user shop", true],
  ["java.lang.IllegalArgumentException", "Invalid URL jdbc:mysql://db", true],
  ["shop.BizException", "See shop.OtherException", false],
  ["javalin.shop.SoldOutException", "No tea", false],
] as const) {
  test(`the text "${text}" of ${name} ${isHidden ? "is only logged" : "passes"}`, async (t) => {
    const Java = service("test.Java", { run: unary(string, string, { errors: { failed: struct({}, { name }) } }) });
    const provider = createServer().handle(Java, {
      run: (message, { error }) => Promise.reject(error("failed", {}, { message })),
    });
    const backend = await connect(t, provider, dubbo());
    const run = (message: string) =>
      backend
        .service(Java)
        .run(message)
        .catch((error) => Promise.reject(RpcError.forward(error)));
    for (const handlers of [forward(backend, Java), { run }]) {
      const logged: unknown[] = [];
      const gateway = createServer({ onError: (error) => logged.push(error) }).handle(Java, handlers);
      const { error, code, message } = await failure((await connect(t, gateway, tcp())).service(Java).run(text));
      assert.deepEqual([error, code], ["failed", "failed_precondition"]);
      assert.deepEqual([message.includes(text), String(logged).includes(text)], [!isHidden, isHidden]);
    }
    const WithoutErrors = service("test.Front", { run: unary(string, string) });
    const front = createServer({ onError() {} }).handle(WithoutErrors, { run });
    const { message } = await failure((await connect(t, front, tcp())).service(WithoutErrors).run(text));
    assert.equal(message.includes(text), !isHidden);
  });
}

test("a JDK exception's text reaches the caller if the contract declares detailMessage", async (t) => {
  const failed = struct({ detailMessage: string }, { name: "java.lang.IllegalStateException" });
  const Java = service("test.Java", { run: unary(string, string, { errors: { failed } }) });
  const provider = createServer().handle(Java, {
    run: (message, { error }) => Promise.reject(error("failed", { detailMessage: message }, { message })),
  });
  const gateway = createServer({ onError() {} }).handle(Java, forward(await connect(t, provider, dubbo()), Java));
  const { data, serverMessage } = await failure((await connect(t, gateway, tcp())).service(Java).run("Already paid"));
  assert.deepEqual([data, serverMessage], [{ detailMessage: "Already paid" }, "Already paid"]);
  const Public = service(Java.name, { run: unary(string, string) });
  const front = createServer({ onError() {} }).handle(Public, forward(await connect(t, provider, dubbo()), Java));
  const { message } = await failure((await connect(t, front, tcp())).service(Public).run("Already paid"));
  assert.doesNotMatch(message, /paid/, "the caller's contract does not declare the field");
});

test("Triple's mark of an exception is no metadata of the backend", async (t) => {
  const errors = { failed: struct({}, { name: "shop.BizException" }) };
  const Java = service("test.Java", { run: unary(string, string, { errors }) });
  const provider = createServer().handle(Java, { run: (_, { error }) => Promise.reject(error("failed", {})) });
  // A provider marks its exceptions for Java's consumers, which send this header.
  const metadata = () => ({ "tri-consumer-appname": "gateway" });
  const gateway = createServer().handle(Java, forward(await connect(t, provider, dubbo()), Java, { metadata }));
  const { run } = (await connect(t, gateway, tcp())).service(Java);
  assert.deepEqual(await warningsOf(() => assert.rejects(run(""), { error: "failed" })), []);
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
