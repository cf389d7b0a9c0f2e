import assert from "node:assert/strict";
import { type MessageSource, optional, type Service, service, string, struct, u32, unary } from "pipit";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { outcome } from "../../../packages/conformance/test/support/outcome.ts";
import type { World } from "../../../packages/conformance/test/support/world.ts";

/*
 * Both sides of a deployment run for hours with two versions of a contract, while connections come and go. No call may fail because of it.
 */

const options = { idempotency: "safe" } as const;
const customer = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`customerField${i}`, optional(string)]));
const older = struct(customer);
const newer = struct({ ...customer, preferredName: optional(string) });

/** A contract whose methods all take and return one type. */
function crm(type: MessageSource, methods = 150): Service {
  const names = Array.from({ length: methods }, (_, i) => `method${i}`);
  return service("grow.Crm", Object.fromEntries(names.map((name) => [name, unary(type, type, options)])));
}

/** A server whose handlers return their requests. */
async function echoes(world: World, contract: Service): Promise<{ address: string; ran: () => number }> {
  let ran = 0;
  const echo = (message: unknown): unknown => (ran++, message);
  const handlers = Object.fromEntries(Object.keys(contract.methods).map((name) => [name, echo]));
  return { address: await world.listen(world.server().handle(contract, handlers as never)), ran: () => ran };
}

/** Calls each method once, all at the same time. Returns the errors. */
async function callAll(world: World, target: string, contract: Service, given = {}): Promise<string[]> {
  const client = world.client(target, { retries: false, ...given });
  const ends = Object.values(contract.methods).map((method) =>
    outcome(client.call(method, { customerField1: "Ada" } as never)),
  );
  const errors = (await world.run(Promise.all(ends))).flatMap((end) => ("error" in end ? [end.error.message] : []));
  await world.run(client.close());
  return errors;
}

holdsEverywhere((it) => {
  it("a method whose request has grown is served on every connection, with no retry", async (world) => {
    const Newer = service("grow.Users", { find: unary(struct({ id: u32, locale: optional(string) }), u32, options) });
    const Older = service("grow.Users", { find: unary(struct({ id: u32 }), u32, options) });
    const address = await world.listen(world.server().handle(Newer, { find: ({ id }) => id }));
    for (let connection = 0; connection < 3; connection++) {
      const client = world.client(address, { retries: false });
      for (let id = 0; id < 3; id++) {
        assert.equal(await world.run(client.call(Older.methods.find, { id })), id, `connection ${connection}`);
      }
      await world.run(client.close());
    }
  });

  it("150 methods that share a type serve old and new callers after it has grown or shrunk", async (world) => {
    for (const [atServer, atClient] of [
      [newer, older],
      [older, newer],
    ] as const) {
      const { address } = await echoes(world, crm(atServer));
      for (let connection = 0; connection < 3; connection++)
        assert.deepEqual(await callAll(world, address, crm(atClient)), []);
    }
  });

  it("50 methods with a type of their own around one that has grown serve old and new callers", async (world) => {
    const around = (type: typeof older | typeof newer): Service => {
      const methods = Array.from({ length: 50 }, (_, i) =>
        struct({ type: optional(type), [`own${i}`]: optional(u32) }),
      );
      return service("grow.Crm", Object.fromEntries(methods.map((each, i) => [`method${i}`, unary(each, each)])));
    };
    const { address } = await echoes(world, around(newer));
    assert.deepEqual(await callAll(world, address, around(older)), []);
  });

  it("no handler runs for a caller that does not take the schemas of the replies", async (world) => {
    const { address, ran } = await echoes(world, crm(newer, 3));
    const errors = await callAll(world, address, crm(older, 3), { limits: { maxForeignSchemaBytes: 1000 } });
    assert.equal(errors.length, 3);
    for (const error of errors) assert.match(error, /Server schemas .* take \d+ bytes; the client's limit is 1000/);
    assert.equal(ran(), 0);
  });

  it("a contract that is made anew for each call is one contract", async (world) => {
    const makeContract = () => service("grow.Echo", { say: unary(struct({ text: string }), struct({ text: string })) });
    const server = world.server().handle(makeContract(), { say: (message) => message });
    const client = world.client(await world.listen(server), { limits: { maxBindings: 2 } });
    for (let i = 0; i < 5; i++) {
      const text = String(i);
      assert.deepEqual(await world.run(client.call(makeContract().methods.say, { text })), { text });
    }
  });

  it("equal contracts whose defaults differ share a binding, and keep their own defaults", async (world) => {
    const makeContract = (lang: string) =>
      service("grow.Echo", {
        say: unary(struct({}), struct({ text: string, lang: optional(string, { default: lang }) })),
      });
    const First = service("grow.Echo", { say: unary(struct({}), struct({ text: string })) });
    const client = world.client(await world.listen(world.server().handle(First, { say: () => ({ text: "hi" }) })));
    const calls = ["en", "ja"].map((lang) => client.call(makeContract(lang).methods.say, {}));
    assert.deepEqual(await world.run(Promise.all(calls)), [
      { text: "hi", lang: "en" },
      { text: "hi", lang: "ja" },
    ]);
    assert.deepEqual(await world.run(client.call(makeContract("de").methods.say, {})), { text: "hi", lang: "de" });
  });
});
