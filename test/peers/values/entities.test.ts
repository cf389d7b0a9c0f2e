// Handlers return TypeORM's entities as they are loaded, with back references and lazy relations.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { serverStream, service, unary } from "pipit";
import * as v from "valibot";
import { z } from "zod";
import { collect, failure } from "../../../packages/conformance/test/support/outcome.ts";
import { overEveryTransport } from "../../../packages/conformance/test/support/every-transport.ts";
import { load, type Untyped } from "./libraries.ts";

const [{ DataSource, EntitySchema }, { type }] = await Promise.all([load("typeorm"), load("arktype")]);
const secret = "hunter2";

class Entity {
  declare name: string;
}
class User extends Entity {}
class Post extends Entity {}
class Team extends Entity {}
const columns = { id: { type: Number, primary: true, generated: true }, name: { type: String } };
const database = await new DataSource({
  type: "sqljs",
  synchronize: true,
  entities: [
    {
      target: User,
      columns: { ...columns, hash: { type: String }, createdAt: { type: Date, createDate: true } },
      relations: {
        posts: { type: "one-to-many", target: "Post", inverseSide: "author", cascade: true },
        team: { type: "many-to-one", target: "Team", lazy: true },
      },
    },
    { target: Post, columns, relations: { author: { type: "many-to-one", target: "User", inverseSide: "posts" } } },
    { target: Team, columns },
  ].map((entity) => new EntitySchema({ name: entity.target.name, ...entity })),
}).initialize();
after(() => database.destroy());

const users = database.getRepository(User);
await users.save({ name: "Ada", hash: secret, posts: [{ name: "a" }, { name: "b" }] });

/** Loads a user whose posts refer back to it, and whose team is still being loaded. */
async function loadUser(): Promise<Untyped> {
  const user = await users.findOneOrFail({ where: { name: "Ada" }, relations: { posts: true } });
  for (const post of user.posts) post.author = user;
  void user.team;
  return user;
}

const ArkName = type({ "+": "delete", name: "string" });
const names = [{ name: "a" }, { name: "b" }];
const authored = names.map((post) => ({ ...post, author: { name: "Ada" } }));
const [ZName, VName] = [z.object({ name: z.string() }), v.object({ name: v.string() })];
const schemas: Readonly<Record<string, readonly [schema: Untyped, posts: unknown]>> = {
  Zod: [ZName.extend({ posts: z.array(ZName.extend({ author: ZName })) }), authored],
  Valibot: [v.object({ name: v.string(), posts: v.array(v.object({ name: v.string(), author: VName })) }), authored],
  ArkType: [type({ "+": "delete", name: "string", posts: ArkName.array() }), names],
};

for (const [library, [schema, posts]] of Object.entries(schemas)) {
  test(`${library}: only the declared fields of an entity are sent, as a reply, an item or an error's data`, async () => {
    const contractOf = (reply: Untyped) =>
      service("values.Users", {
        get: unary(z.void(), reply, { idempotency: "once" }),
        list: serverStream(z.void(), reply),
        fail: unary(z.void(), z.void(), { errors: { taken: reply } }),
      });
    const handlers = {
      get: loadUser,
      async *list() {
        yield await loadUser();
      },
      fail: async (_: unknown, { error }: Untyped) => Promise.reject(error("taken", await loadUser())),
    };
    const expected = { name: "Ada", posts };
    // The client's schema strips nothing, so that it shows what was sent.
    const setup = { contract: contractOf(schema), clientContract: contractOf(z.unknown()), handlers };
    await overEveryTransport(setup, async (client: Untyped, transport) => {
      assert.deepEqual(await client.get(), expected, transport);
      assert.deepEqual((await failure(client.fail())).data, expected, transport);
      if (transport !== "UDP") assert.deepEqual((await collect(client.list())).items, [expected], transport);
    });
  });
}
