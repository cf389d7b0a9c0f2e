// Builds an order service from the manual's server with pg-boss, its `finishOrder`, and its store for `pg`.
import { copyFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "esbuild";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { root } from "../../../../tooling/repository.ts";
import { entriesIn } from "../../../releases/packages.ts";

const page = "docs/once-across-services.md";

export const prices: Readonly<Record<string, number>> = { tea: 450, cake: 600, yacht: 90_000_000 };
export const teaInStock: number = 100;

/** The order service's tables on PostgreSQL. The cake is sold out. */
export const tables: string = `${codeBlock("docs/reply-stores.md", "-- PostgreSQL\nCREATE TABLE pipit_reply")}
  ${codeBlock(page, "CREATE TABLE orders")}
  CREATE TABLE products (name text PRIMARY KEY, cents integer NOT NULL, stock integer NOT NULL);
  INSERT INTO products VALUES
    ('tea', ${prices["tea"]}, ${teaInStock}), ('cake', ${prices["cake"]}, 0), ('yacht', ${prices["yacht"]}, 1)`;

/** Builds the program in an empty folder, and returns its file. It prints its process id and port, and takes the user from the header `user`. */
export async function buildOrderService(folder: string): Promise<string> {
  const installed = process.env["QUEUES"];
  if (installed === undefined) throw new Error("Run this test with npm run test:peers -- queues/extended");
  symlinkSync(join(installed, "node_modules"), join(folder, "node_modules"));
  writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
  writeFileSync(join(folder, "pg-store.ts"), codeBlock("docs/reply-stores.md", "// pg-store.ts"));
  writeFileSync(join(folder, "finish-order.ts"), codeBlock(page, "// finish-order.ts"));
  copyFileSync(join(root, "examples/checkout/contract.ts"), join(folder, "contract.ts"));

  const block = codeBlock(page, "// server.ts");
  const listen = 'console.log("Listening on port", (await server.listen({ host: "127.0.0.1" })).port)';
  const contents = `
    console.log("Process", process.pid);
    const identify = ({ metadata }) => metadata.text("user");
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
