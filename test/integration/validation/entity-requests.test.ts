// A request's toJSON applies on every protocol. secrets.test.ts of packages/conformance searches the wire for what it hides.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { createClient, createServer, implicit, optional, service, string, struct, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import { z } from "zod";
import { overEveryTransport } from "../../../packages/conformance/test/support/every-transport.ts";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";
import type { Untyped } from "../../../packages/conformance/test/support/random-schemas.ts";

const proto = parseProto(`syntax = "proto3"; package t;
  message User { string id = 1; optional string card = 2; User boss = 3; } service Users { rpc Echo (User) returns (User); }`);
const Zod = z.object({ id: z.string(), card: z.string().optional(), boss: z.unknown().optional() });
const Implicit = struct({ id: implicit(string), card: optional(string) });
const Required = struct({ id: string, card: optional(string) });

const contractOf = (type: Untyped) => service("t.Users", { echo: unary(type, type) });

async function overGrpc(t: TestContext, type: unknown): Promise<Untyped> {
  const contract = contractOf(type);
  const server = createServer().handle(contract, { echo: (user) => user });
  const { port } = await server.listen({ transport: grpc({ proto }) });
  const client = createClient({ target: `127.0.0.1:${port}`, transport: grpc({ proto }) });
  t.after(() => client.close().then(() => server.close()));
  return client.service(contract);
}

/** As in Mongoose, `id` is a getter that `toJSON` omits. */
class Document {
  readonly card = "4242";
  readonly #id: string;
  constructor(id: string) {
    this.#id = id;
  }
  get id(): string {
    return this.#id;
  }
  toJSON(): object {
    return {};
  }
}

test("toJSON applies before a call waits for its connection, and on an open one", async (t) => {
  for (const type of [Zod, Required]) {
    const users = await overGrpc(t, type);
    const user = { id: "7", card: "4242", toJSON: () => ({ id: "7", card: "**42" }) };
    for (let i = 0; i < 2; i++) assert.deepEqual(await users.echo(user), { id: "7", card: "**42" });
  }
});

test("a field that toJSON omits fails the call if it would arrive as zero, unless it is zero", async (t) => {
  for (const type of [Zod, Implicit]) {
    const users = await overGrpc(t, type);
    assert.deepEqual(await users.echo(new Document("")), { id: "" });
    const { code, handled, message } = await failure(users.echo(new Document("7")));
    assert.deepEqual([code, handled], ["invalid_argument", "no"]);
    assert.match(message, /toJSON lacks the field "id"/);
  }
});

test("over an IDL, getters are still read, and the fields that it lacks may hold anything", async (t) => {
  class Row {
    readonly self = this;
    readonly #boss = { id: "1", card: "4242", toJSON: () => ({ id: "1" }) };
    get id(): string {
      return "7";
    }
    get boss(): object {
      return this.#boss;
    }
  }
  assert.deepEqual(await (await overGrpc(t, Zod)).echo(new Row()), { id: "7", boss: { id: "1" } });
});

test("a required field that toJSON omits fails the call, and so does an exception, whose text stays private", () =>
  overEveryTransport(
    { contract: contractOf(Required), handlers: { echo: () => assert.fail("Called") } },
    async (users: Untyped, transport) => {
      const lacking = await failure(users.echo(new Document("7")));
      assert.equal(lacking.code, "invalid_argument", transport);
      assert.match(lacking.message, /toJSON lacks the field "id"/, transport);
      const thrown = await failure(users.echo({ toJSON: () => assert.fail("4242") }));
      assert.equal(thrown.code, "invalid_argument", transport);
      assert.doesNotMatch(thrown.message, /4242/, transport);
    },
  ));

test("a fetch client refuses a Mongoose document, whose getters it cannot check", () => {
  const base = { $isMongooseDocumentPrototype: true, toJSON: () => ({ id: "7" }) };
  const schema = { options: {}, paths: {}, virtuals: {} };
  const document: unknown = Object.assign(Object.create(base), { schema, _doc: {} });
  const setup = { contract: contractOf(Required), handlers: { echo: (user: unknown) => user } };
  return overEveryTransport(setup, async (users: Untyped, transport) => {
    if (transport === "fetch") assert.match((await failure(users.echo(document))).message, /Mongoose document/);
    else assert.deepEqual(await users.echo(document), { id: "7" }, transport);
  });
});
