// The manual's recipe for paging, as printed.
import assert from "node:assert/strict";
import type { DatabaseSync } from "node:sqlite";
import { test, type TestContext } from "node:test";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../tooling/manual.ts";
import { connect, listen, type Untyped } from "./support.ts";

const page = "docs/pagination.md";
const recipe = codeBlock(page, "example.Catalog");

async function startRecipe(t: TestContext): Promise<{ db: DatabaseSync; catalog: Untyped }> {
  const code = replaced(recipe, /^const client = [^]*/m, "");
  const { server, db, Catalog } = await importCode<Untyped>(code, { exports: ["server", "db", "Catalog"] });
  return { db, catalog: connect(t, await listen(t, server)).service(Catalog) };
}

test("the program prints each row once", async () => {
  const pages: string[][] = [];
  await importCode(recipe, { given: { console: { log: (names: string[]) => pages.push(names) } } });
  assert.deepEqual(pages, [["tea", "cake"], ["jam"]]);
});

test("a full last page has no cursor, and a page that is too large is refused", async (t) => {
  const { catalog } = await startRecipe(t);
  assert.equal((await catalog.list({ limit: 3 })).next, null);
  await assert.rejects(catalog.list({ limit: 101 }), { code: "invalid_argument" });
});

test("no row is missed if earlier rows are deleted between two pages", async (t) => {
  const { db, catalog } = await startRecipe(t);
  const { next } = await catalog.list({ limit: 2 });
  db.exec("DELETE FROM products WHERE name <> 'jam'");
  assert.deepEqual(await catalog.list({ after: next }), { items: [{ id: 3, name: "jam" }], next: null });
});

test("a cursor of two columns keeps the rows that share a name", async (t) => {
  const { db } = await startRecipe(t);
  db.exec("INSERT INTO products (name) VALUES ('jam')");
  const rows = db.prepare(codeBlock(page, "ORDER BY name, id")).all("jam", 3, 10);
  assert.deepEqual(
    rows.map(({ id }) => id),
    [4, 1],
  );
});
