// The masks that "Masks that do not hide a field" in docs/orms.md lists, with the real libraries.
import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { assertNotSent, assertSent } from "../../../../packages/conformance/test/support/sent-reply.ts";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { load } from "../../values/libraries.ts";

const { Schema, model } = (await load("mongoose")).default;
const { DataTypes, Model, Sequelize } = (await load("sequelize")).default;
const { Exclude, instanceToPlain } = await load("class-transformer");

const Card = z.object({ card: z.string().optional() });
const real = { card: "4242 9999" };

async function assertSentWithoutWarning(schema: object, value: unknown, expected: unknown) {
  assert.deepEqual(await warningsOf(() => assertSent(schema, value, expected)), []);
}

test("Sequelize does not call the toJSON of an included child", async () => {
  const sequelize = new Sequelize({ dialect: "postgres" });
  class Wallet extends Model {
    toJSON() {
      return { card: "**99" };
    }
  }
  Wallet["init"]({ card: DataTypes.STRING }, { sequelize });
  const User = sequelize.define("User", {});
  User.hasOne(Wallet, { as: "wallet" });
  const user = User.build({ wallet: real }, { include: "wallet" });

  await assertSent(Card, user.wallet, { card: "**99" });
  await assertSentWithoutWarning(z.object({ wallet: Card }), user, { wallet: real });
});

test("Mongoose's toObject does not call the toJSON of a child", async () => {
  const wallet = new Schema({ card: String }, { toJSON: { transform: () => ({ card: "**99" }) } });
  const user = model("Owner", new Schema({ wallet })).hydrate({ wallet: real });

  await assertSent(z.object({ wallet: Card }), user, { wallet: { card: "**99" } });
  await assertSentWithoutWarning(z.object({ wallet: Card }), user.toObject(), { wallet: real });
});

test("NestJS's @Exclude hides nothing, unless the handler applies it", async () => {
  class User {
    card = real.card;
  }
  Exclude()(User.prototype, "card");

  await assertSentWithoutWarning(Card, new User(), real);
  await assertSent(Card, instanceToPlain(new User()), {});
});

test("a Mongoose getter masks a column only with getters: true, and toObject skips it", async () => {
  const columns = { card: { type: String, get: () => "**99" } };
  const plain = model("Plain", new Schema(columns)).hydrate(real);
  const masking = model("Masking", new Schema(columns, { toJSON: { getters: true } })).hydrate(real);

  await assertNotSent(Card, plain, /"card".*getters: true/);
  await assertSentWithoutWarning(Card, plain.toObject(), real);
  await assertSent(Card, masking, { card: "**99" });
});
