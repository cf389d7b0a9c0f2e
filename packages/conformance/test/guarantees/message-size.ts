import assert from "node:assert/strict";
import { inspect } from "node:util";
import { RpcError, type ServerOptions, serverStream, service, string, struct, u32, unary } from "pipit";
import { collect, failure } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";
import type { World } from "../support/world.ts";

const Request = struct({ text: string, replyLength: u32 });
const Text = struct({ text: string });
const Sizes = service("laws.Sizes", { get: unary(Request, Text), list: serverStream(Request, Text) });
const Imports = service("laws.Imports", { load: unary(Text, Text, { errors: { rejected: Text } }) });

type Limits = ServerOptions["limits"];

/** Starts a server and a client with these limits. `get` takes the lengths of the request and of its reply. */
async function connect(world: World, limits: { readonly server?: Limits; readonly client?: Limits }) {
  const server = world.server({ limits: limits.server, onError: () => undefined }).handle(Sizes, {
    get: ({ replyLength }) => ({ text: "r".repeat(replyLength) }),
    list: ({ replyLength }) => [{ text: "first" }, { text: "r".repeat(replyLength) }],
  });
  const sizes = world.client(await world.listen(server), { limits: limits.client }).service(Sizes);
  const get = (length: number, replyLength: number) => sizes.get({ text: "q".repeat(length), replyLength });
  return { sizes, get };
}

/** The send limit and the receive limit apply to one direction each, and override `maxMessageBytes`. */
export const messageSize: Guarantee = (it) => {
  const cases = [
    ["client", "maxSendMessageBytes", "request"],
    ["server", "maxReceiveMessageBytes", "request"],
    ["server", "maxSendMessageBytes", "reply"],
    ["client", "maxReceiveMessageBytes", "reply"],
  ] as const;
  for (const [side, option, limited] of cases) {
    it(`${option} of the ${side} limits only the ${limited}`, {
      needs: ["large messages", "size limits"],
    }, async (world) => {
      const { get } = await connect(world, { [side]: { [option]: 2000 } });
      const call = (inLimited: number, inOther: number) =>
        limited === "request" ? get(inLimited, inOther) : get(inOther, inLimited);
      // The native protocol sends the longer message in several frames.
      for (const length of [2001, 70_000]) {
        const { code, message } = await world.run(failure(call(length, 0)));
        assert.equal(code, "resource_exhausted");
        assert.match(message, /Bytes/);
        await world.run(call(1000, length));
      }
    });
  }

  it("maxMessageBytes limits received messages of any size", { needs: ["size limits"] }, async (world) => {
    const limits = { maxMessageBytes: 1000 };
    const [atServer, atClient] = [await connect(world, { server: limits }), await connect(world, { client: limits })];
    assert.equal((await world.run(failure(atServer.get(1001, 0)))).code, "resource_exhausted");
    assert.equal((await world.run(failure(atClient.get(0, 1001)))).code, "resource_exhausted");
    for (const { get } of [atServer, atClient]) assert.equal((await world.run(get(500, 500))).text.length, 500);
  });

  // The native protocol holds the longer request back until it has learned the server's limit.
  for (const [option, length] of [
    ["maxReceiveMessageBytes", 2000],
    ["maxMessageBytes", 2_000_000],
  ] as const) {
    it(`a request above ${option} goes to no second server, and ejects none`, {
      needs: length > 2000 ? ["size limits", "size marks", "large messages"] : ["size limits", "size marks"],
    }, async (world) => {
      const addresses: string[] = [];
      while (addresses.length < 3) {
        const server = world.server({ limits: { [option]: 1000 } });
        addresses.push(await world.listen(server.handle(Imports, { load: (request) => request })));
      }
      const client = world.client(addresses);
      const { load } = client.service(Imports, { breaker: { failures: 1 } });
      const { code, attempt = 0 } = await world.run(failure(load({ text: "q".repeat(length) })));
      assert.equal(code, "resource_exhausted");
      assert.ok(attempt <= 1, `${attempt} attempts`);
      const endpoints = client.stats().services?.flatMap((each) => each.endpoints) ?? [];
      assert.ok(endpoints.length >= 3 && endpoints.every(({ isEjected }) => !isEjected));
    });
  }

  it("a busy server's refusal goes to the next server, whatever its message says", {}, async (world) => {
    const addresses: string[] = [];
    const busy = new RpcError("resource_exhausted", "No buffer of maxMessageBytes is free", { handled: "no" });
    while (addresses.length < 2) {
      const server = world.server().use(() => Promise.reject(busy));
      addresses.push(await world.listen(server.handle(Imports, { load: (request) => request })));
    }
    const { load } = world.client(addresses).service(Imports);
    const { code, attempt } = await world.run(failure(load({ text: "" })));
    assert.deepEqual([code, attempt], ["resource_exhausted", 2]);
  });

  it("the limits of one direction may be higher than maxMessageBytes", {
    needs: ["large messages", "size limits"],
  }, async (world) => {
    const limits = { maxMessageBytes: 1000, maxSendMessageBytes: 80_000, maxReceiveMessageBytes: 80_000 };
    const { get } = await connect(world, { server: limits, client: limits });
    assert.equal((await world.run(get(70_000, 70_000))).text.length, 70_000);
  });

  it("a declared error with 1 MB of data keeps its code and its name", {
    needs: ["declared errors", "large messages"],
  }, async (world) => {
    const server = world.server().handle(Imports, {
      load: (_, { error }) => Promise.reject(error("rejected", { text: "x".repeat(1e6) }, { code: "not_found" })),
    });
    const imports = world.client(await world.listen(server)).service(Imports);
    const error = await world.run(failure(imports.load({ text: "" })));
    assert.deepEqual([error.code, error.error, error.handled], ["not_found", "rejected", "yes"]);
    if (Object.keys(error).includes("data")) return assert.deepEqual(error.data, { text: "x".repeat(1e6) });
    assert.throws(() => error.data, /The data of the error "rejected" was not sent: it exceeds/);
    // Code that only copies or logs the error does not read its data.
    for (const copy of [error, RpcError.with(error, "Copy", {}), RpcError.forward(error)])
      assert.match(inspect(copy) + JSON.stringify(copy, Object.getOwnPropertyNames(copy)), /rejected/);
  });

  it("the limits apply to each message of a stream", { needs: ["streams", "size limits"] }, async (world) => {
    const clients = [{ maxReceiveMessageBytes: 2000 }, { maxMessageBytes: 2000 }].map((client) => ({ client }));
    for (const limits of [{ server: { maxSendMessageBytes: 2000 } }, ...clients]) {
      const { sizes } = await connect(world, limits);
      const { items, error } = await world.run(collect(sizes.list({ text: "", replyLength: 2001 })));
      assert.deepEqual([items, error?.code], [[{ text: "first" }], "resource_exhausted"]);
    }
  });
};
