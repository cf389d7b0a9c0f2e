// Handlers return the rows of real ORMs, and clients send them. The wire and the reply store are searched for their secrets.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { array, optional, string, struct } from "pipit";
import { z } from "zod";
import { contractsFromCodecs } from "../../../../packages/conformance/test/same-result/contracts.ts";
import { routeNamed } from "../../../../packages/conformance/test/same-result/routes.ts";
import { publicMark, secretMark } from "../../../../packages/conformance/test/same-result/secret-shapes.ts";
import { secretFaults } from "../../../../packages/conformance/test/same-result/secrets.ts";
import { run } from "../../../../tooling/run.ts";
import { startDatabase } from "../../postgres/database.ts";
import { load, type Untyped } from "../../values/libraries.ts";

const database = await startDatabase();
const { Pool } = (await load("pg")).default;
const pool = new Pool(database.connection);
const joined = new Date("2030-01-31T12:00:00Z");
await pool.query(`
  CREATE TABLE users (id integer PRIMARY KEY, name text, card text, hash text, joined timestamptz, balance numeric(5, 2));
  CREATE TABLE posts (id integer PRIMARY KEY, user_id integer, title text, draft text);
  INSERT INTO users VALUES (1, '${publicMark}', '${secretMark}', '${secretMark}', '${joined.toISOString()}', 9.95);
  INSERT INTO posts VALUES (1, 1, 'Hello', '${secretMark}')`);
const folder = mkdtempSync(join(tmpdir(), "pipit-rows-"));
after(async () => {
  rmSync(folder, { recursive: true, force: true });
  await pool.end();
  await database.stop();
});

const mask = "****";
const shown = { name: publicMark, card: mask, balance: "9.95", posts: [{ title: "Hello" }] };
const withoutSecrets = ({ hash: _hash, ...row }: Untyped): object => ({ ...row, card: mask });

/** For rows with a `toJSON`, which alone hides `card` and `hash`. Only the schema omits a post's `draft`. */
const entity = {
  zod: z.object({
    name: z.string(),
    card: z.string(),
    hash: z.string().optional(),
    balance: z.string(),
    posts: z.array(z.object({ title: z.string() })),
  }),
  struct: struct({
    name: string,
    card: string,
    hash: optional(string),
    balance: string,
    posts: array(struct({ title: string })),
  }),
};
/** For plain rows, whose secrets only the Zod schema hides. */
const plain = {
  ...entity,
  zod: entity.zod.omit({ hash: true }).extend({ card: z.string().transform(() => mask) }),
};

/** Sends a row over each encoding: in each kind of reply, and in a request if the contract has codecs. */
async function assertKeepsSecrets(row: unknown, type: typeof entity | typeof plain): Promise<void> {
  const contracts = contractsFromCodecs({ user: type });
  for (const kind of type === entity ? (["zod", "struct"] as const) : (["zod"] as const)) {
    for (const name of ["native", "http()", "gRPC", "Connect", "Thrift", "Dubbo", "Triple"]) {
      const faults = await secretFaults(routeNamed(name), contracts[kind], ["user"], (_, isRequest) =>
        isRequest && kind === "zod" ? undefined : [row, shown],
      );
      assert.deepEqual(faults, [], `${kind} over ${name}`);
    }
  }
}

test("Mongoose: a document's transform hides its fields", async () => {
  const { Schema, model } = (await load("mongoose")).default;
  const columns = { name: String, card: String, hash: String, joined: Date, balance: String };
  const toJSON = { transform: (_: unknown, row: object) => withoutSecrets(row) };
  const User = model("User", new Schema({ ...columns, posts: [{ title: String, draft: String }] }, { toJSON }));
  // `hydrate` builds a document as a query does.
  const posts = [{ title: "Hello", draft: secretMark }];
  const user = User.hydrate({ ...shown, joined, card: secretMark, hash: secretMark, posts });
  await assertKeepsSecrets(user, entity);
  await assertKeepsSecrets(user.toObject(), plain);
});

test("Sequelize: a model's toJSON hides its fields, and a schema those of a raw or included row", async (t) => {
  const { DataTypes, Model, Sequelize } = (await load("sequelize")).default;
  const { host, user: username, database: name } = database.connection;
  const settings = { dialect: "postgres", host, username, database: name, logging: false };
  const sequelize = new Sequelize({ ...settings, define: { timestamps: false } });
  t.after(() => sequelize.close());
  class User extends Model {
    toJSON(): object {
      return withoutSecrets(super.toJSON());
    }
  }
  const { TEXT, DATE, DECIMAL } = DataTypes;
  User["init"](
    { name: TEXT, card: TEXT, hash: TEXT, joined: DATE, balance: DECIMAL },
    { sequelize, tableName: "users" },
  );
  User["hasMany"](sequelize.define("post", { title: TEXT, draft: TEXT }), { foreignKey: "user_id" });
  const user = await User["findOne"]({ include: "posts" });
  await assertKeepsSecrets(user, entity);
  await assertKeepsSecrets(user.get({ plain: true }), plain);
});

test("Drizzle: a schema hides the fields of a row and of its relations", async () => {
  const [{ drizzle }, { relations }, { integer, numeric, pgTable, text, timestamp }] = await Promise.all([
    load("drizzle-orm/node-postgres"),
    load("drizzle-orm"),
    load("drizzle-orm/pg-core"),
  ]);
  const columns = { name: text(), card: text(), hash: text(), joined: timestamp({ withTimezone: true }) };
  const users = pgTable("users", { id: integer(), ...columns, balance: numeric() });
  const posts = pgTable("posts", { userId: integer("user_id"), title: text(), draft: text() });
  const schema = {
    users,
    posts,
    ofUsers: relations(users, ({ many }: Untyped) => ({ posts: many(posts) })),
    ofPosts: relations(posts, ({ one }: Untyped) => ({
      user: one(users, { fields: [posts.userId], references: [users.id] }),
    })),
  };
  await assertKeepsSecrets(await drizzle(pool, { schema }).query.users.findFirst({ with: { posts: true } }), plain);
});

test("Prisma: a schema hides the fields of a row, a Decimal is text, and an extension's computed fields replace the stored ones", async (t) => {
  const prisma = await prismaClient();
  t.after(() => prisma.$disconnect());
  await assertKeepsSecrets(await prisma.user.findFirst({ include: { posts: true } }), plain);

  // An extended client returns proxies, with computed fields.
  const card = { needs: { card: true }, compute: () => mask };
  const balance = { needs: { balance: true }, compute: (row: Untyped) => String(row.balance) };
  const extended = prisma.$extends({ result: { user: { card, balance } } });
  await assertKeepsSecrets(await extended.user.findFirst({ omit: { hash: true }, include: { posts: true } }), entity);
});

async function prismaClient(): Promise<Untyped> {
  symlinkSync(join(process.env["PRISMA"] as string, "node_modules"), join(folder, "node_modules"));
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  writeFileSync(
    join(folder, "client.ts"),
    'export { PrismaPg } from "@prisma/adapter-pg"; export { PrismaClient } from "./generated/client.ts";',
  );
  writeFileSync(
    join(folder, "schema.prisma"),
    `generator client {
      provider = "prisma-client"
      output = "generated"
      importFileExtension = "ts"
    }
    datasource db {
      provider = "postgresql"
    }
    model User {
      id Int @id
      name String
      card String
      hash String
      joined DateTime @db.Timestamptz
      balance Decimal
      posts Post[]
      @@map("users")
    }
    model Post {
      id Int @id
      user_id Int
      user User @relation(fields: [user_id], references: [id])
      title String
      draft String
      @@map("posts")
    }`,
  );
  // Prisma downloads its engine for migrations unless this names a file, and asks for updates unless that is disabled.
  const env = { PRISMA_SCHEMA_ENGINE_BINARY: process.execPath, CHECKPOINT_DISABLE: "1" };
  const { ok, output } = await run("node", ["node_modules/prisma/build/index.js", "generate"], { cwd: folder, env });
  assert.ok(ok, output);
  const { PrismaClient, PrismaPg } = await import(pathToFileURL(join(folder, "client.ts")).href);
  return new PrismaClient({ adapter: new PrismaPg({ ...database.connection, options: "-c TimeZone=UTC" }) });
}
