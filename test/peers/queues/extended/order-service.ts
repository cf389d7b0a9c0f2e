// Builds an order service from the manual's pg-boss block, the manual's store for Prisma, and `finishOrder` of examples/checkout.
import assert from "node:assert/strict";
import { copyFileSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { codeBlock, exampleStore, replaced } from "../../../../tooling/manual.ts";
import { root } from "../../../../tooling/repository.ts";
import { run } from "../../../../tooling/run.ts";
import { entriesIn } from "../../../releases/packages.ts";

const example = join(root, "examples/checkout");

export const prices: Readonly<Record<string, number>> = { tea: 450, cake: 600, yacht: 90_000_000 };
export const teaInStock: number = 100;

/** The order service's tables on PostgreSQL. The cake is sold out. */
export const tables: string = `${codeBlock("docs/reply-stores.md", "-- PostgreSQL\nCREATE TABLE pipit_reply")}
  CREATE TYPE "State" AS ENUM ('charging', 'refunding', 'paid', 'declined', 'refunded');
  CREATE TABLE "Order" (
    id serial PRIMARY KEY, key text NOT NULL, "user" text NOT NULL, item text NOT NULL, cents integer NOT NULL,
    state "State" NOT NULL DEFAULT 'charging', "paymentId" integer, due timestamp(3)
  );
  CREATE TABLE "Product" (item text PRIMARY KEY, cents integer NOT NULL, free integer NOT NULL);
  INSERT INTO "Product" VALUES ('tea', ${prices["tea"]}, ${teaInStock}), ('cake', ${prices["cake"]}, 0)`;

/** Builds the program in an empty folder, and returns its file. It prints its process id and port, and takes the user from the header `user`. */
export async function buildOrderService(folder: string): Promise<string> {
  const installed = process.env["QUEUES"];
  if (installed === undefined) throw new Error("Run this test with npm run test:peers -- queues/extended");
  symlinkSync(join(installed, "node_modules"), join(folder, "node_modules"));
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  writeFileSync(join(folder, "prisma-store.ts"), exampleStore("prisma-store.ts"));
  for (const name of ["contract.ts", "finish-orders.ts"]) copyFileSync(join(example, name), join(folder, name));
  await generateClient(folder);

  const block = codeBlock("docs/once-across-services.md", 'from "pg-boss"');
  const listen = 'console.log("Listening on port", (await server.listen({ host: "127.0.0.1" })).port)';
  const contents = `
    import { Orders } from "./contract.ts";
    import { finishOrder } from "./finish-orders.ts";
    console.log("Process", process.pid);
    const identify = ({ metadata }) => metadata.text("user");
    const priceOf = (item) => (${JSON.stringify(prices)})[item];
    ${replaced(block, "await server.listen({ port: 50051 })", listen)}`;
  const outfile = join(folder, "orders.js");
  await build({
    stdin: { contents, loader: "ts", resolveDir: folder },
    outfile,
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node26",
    packages: "external",
    conditions: ["pipit-source"],
    alias: Object.fromEntries(Array.from(entriesIn(root), ([name, file]) => [name, join(root, `${file}.ts`)])),
    logLevel: "error",
  });
  return outfile;
}

async function generateClient(folder: string): Promise<void> {
  const schema = readFileSync(join(example, "schema.prisma"), "utf8");
  const onPostgres = replaced(replaced(schema, '"sqlite"', '"postgresql"'), "expires DateTime", "$& @db.Timestamptz");
  writeFileSync(join(folder, "schema.prisma"), onPostgres);
  // Prisma downloads its engine for migrations unless this names a file, and asks for updates unless that is disabled.
  const env = { PRISMA_SCHEMA_ENGINE_BINARY: process.execPath, CHECKPOINT_DISABLE: "1" };
  const { ok, output } = await run("node", ["node_modules/prisma/build/index.js", "generate"], { cwd: folder, env });
  assert.ok(ok, output);
}
