// Methods without a handler, and HTTP's option `services` with a contract that has fewer methods than the server's.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createServer, service, string, unary } from "pipit";
import { createLocalClient, http, httpHandler } from "pipit/http";
import { captureWarnings } from "../../../tooling/warnings.ts";

const method = unary(string, string);
const find = (): string => "found";
const refund = (): string => "refunded";

/** Each test needs a service name of its own, since a process prints each warning only once. */
function contracts(name: string) {
  return { Full: service(name, { find: method, refund: method }), Smaller: service(name, { find: method }) };
}

for (const way of ["port", "mount"]) {
  for (const when of ["before", "after"]) {
    test(`an omitted method causes one warning if its service is added ${when} the ${way}`, async () => {
      await using warnings = await captureWarnings();
      const { Full, Smaller } = contracts(`${way}.${when}.Orders`);
      const options = { services: [Smaller] };
      await using server = createServer();
      if (when === "before") server.handle(Full, { find, refund });
      if (way === "port") await server.listen({ transport: http(options) });
      else httpHandler(server, options);
      if (when === "after") server.handle(Full, { find, refund });
      assert.match(String(await warnings.messages()), /also call [\w.]+Orders\/refund\. To hide a method, move it/);

      assert.equal(await createLocalClient(Full, httpHandler(server, options)).refund(""), "refunded");
      assert.equal((await warnings.messages()).length, 1);
    });
  }
}

test("both remedies hide the method, without a warning", async () => {
  await using warnings = await captureWarnings();
  const { Full, Smaller } = contracts("remedies.Orders");
  const Refunds = service("remedies.Refunds", { refund: method });
  await using server = createServer().handle(Smaller, { find }).handle(Refunds, { refund });
  const handler = httpHandler(server, { services: [Smaller] });
  assert.equal(await createLocalClient(Full, handler).find(""), "found");
  await assert.rejects(createLocalClient(Full, handler).refund(""), { code: "unimplemented" });
  await assert.rejects(createLocalClient(Refunds, handler).refund(""), { code: "unimplemented" });
  assert.deepEqual(await warnings.messages(), []);
});

test("an omitted method causes no warning if it has no handler, or another listed contract declares it", async () => {
  await using warnings = await captureWarnings();
  const { Full, Smaller } = contracts("quiet.Orders");
  await using partial = createServer().handle(Full, { find } as never);
  httpHandler(partial, { services: [Smaller] });
  await using complete = createServer().handle(Full, { find, refund });
  httpHandler(complete, { services: [Smaller, service(Full.name, { refund: method })] });
  assert.deepEqual(await warnings.messages(), []);
});

test("a function that every object inherits is no handler, but one that overrides it is", async () => {
  const Assets = service("inherited.Assets", { valueOf: unary(), toString: unary() });
  class Handlers {
    password = "secret";
    toString = (): string => "own";
  }
  for (const handlers of [new Handlers(), { toString: (): string => "own" }]) {
    await using server = createServer().handle(Assets, handlers);
    const assets = createLocalClient(Assets, httpHandler(server));
    await assert.rejects(assets.valueOf(1), { code: "unimplemented" });
    assert.equal(await assets.toString("a"), "own");
  }
});
