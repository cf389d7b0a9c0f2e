import assert from "node:assert/strict";
import {
  array,
  type Context,
  message,
  optional,
  record,
  serverStream,
  service,
  string,
  struct,
  unary,
  union,
} from "pipit";
import { collect, failure } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";

// Hessian identifies the case of a union by its class name.
const Tag = message({ name: string }, { name: "laws.Tag" });
const User = message({
  name: string,
  tags: array(Tag),
  byRole: record(Tag),
  pinned: optional(union({ tag: Tag })),
});
const Users = service("laws.Users", { get: unary(struct({}), User), list: serverStream(struct({}), User) });

/** An ORM's entity: it has further columns, a getter and a back reference. */
class Row {
  readonly passwordHash = "secret";
  readonly tags = [{ name: "new", id: 7, user: this }];
  readonly byRole = { main: this.tags[0] as Row["tags"][0] };
  readonly pinned = { type: "tag", value: this.byRole.main } as const;

  get name(): string {
    return "Ada";
  }
}

const tag = { name: "new" };
const user = { name: "Ada", tags: [tag], byRole: { main: tag }, pinned: { type: "tag", value: tag } };
const handlers = { get: () => new Row(), list: () => [new Row()] };

/** A reply with properties that its `message` does not declare is an error, or is sent without them. */
export const extraFields: Guarantee = (it) => {
  it("a reply with further fields fails by default", {}, async (world) => {
    const errors: unknown[] = [];
    const server = world.server({ onError: (error) => void errors.push(error) }).handle(Users, handlers);
    const users = world.client(await world.listen(server)).service(Users);
    assert.equal((await world.run(failure(users.get({})))).code, "internal");
    assert.match(String(errors), /unknown field/);
  });

  it("ignoreExtraFields omits them at every depth", {}, async (world) => {
    const server = world.server().handle(Users, handlers, { ignoreExtraFields: true });
    assert.deepEqual(
      await world.run(
        world
          .client(await world.listen(server))
          .service(Users)
          .get({}),
      ),
      user,
    );
  });

  it("ignoreExtraFields omits them from the data of a declared error", {
    needs: ["declared errors"],
  }, async (world) => {
    const errors = { taken: User };
    const Names = service("laws.Names", { take: unary(struct({}), Tag, { errors }) });
    const take = (_: unknown, { error }: Context<typeof errors>): never => {
      throw error("taken", new Row());
    };
    const server = world.server().handle(Names, { take }, { ignoreExtraFields: true });
    const names = world.client(await world.listen(server)).service(Names);
    const { error, data } = await world.run(failure(names.take({})));
    assert.deepEqual([error, data], ["taken", user]);
  });

  it("ignoreExtraFields omits them from the items of a stream", { needs: ["streams"] }, async (world) => {
    const server = world.server().handle(Users, handlers, { ignoreExtraFields: true });
    const users = world.client(await world.listen(server)).service(Users);
    assert.deepEqual(await world.run(collect(users.list({}))), { items: [user], error: undefined });
  });
};
