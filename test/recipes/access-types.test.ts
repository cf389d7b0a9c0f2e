// What the compiler says to a reader of the manual who gets the shop's access or context wrong.
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../tooling/repository.ts";
import { run } from "../../tooling/run.ts";
import { shopExample } from "../../tooling/shop-pages.ts";

const start = `import { createServer, type Implementation, service, unary, withAccess } from "pipit";
  import { testClient } from "pipit/testing";
  import * as z from "zod";
  import { Shop } from "./contract.ts";
  type Needs = { user: { id: string; tenant: string }; db: Map<string, string> };
  type Handlers = Implementation<typeof Shop, Needs>;
  declare const handlers: Implementation<typeof Shop, Needs>, aliased: Handlers;
  const checked = { ...handlers, orders: (_, { db }) => (db.clear(), []) } satisfies Handlers;
  const identify = () => ({ id: "ada", tenant: "acme" });
  const context = () => ({ db: new Map<string, string>() });
  const Lots = service("Lots", { get: unary(z.string(), z.string()) });
`;
const noDb = /Property 'db' is missing/;
const misspelled = /'"amdin"' is not assignable/;
const correct = `createServer({ identify, context, reflectionAccess: ["admin"] }).handle(Shop, handlers);
  withAccess(Lots, { get: ["admin", "customer"] });
  testClient(Shop, handlers, { identify, context });
  testClient(Shop, handlers, {
    identify: ({ metadata }) => ({ id: metadata.text("id") ?? "", tenant: "acme" }),
    context: ({ method }) => ({ db: new Map([["method", method.name]]) }),
  });`;
const mistakes: Record<string, readonly [code: string, cause: RegExp]> = {
  "no-db": ["createServer({ identify }).handle(Shop, handlers);", noDb],
  "no-db-aliased": ["createServer({ identify }).handle(Shop, aliased);", noDb],
  "no-db-satisfies": ["createServer({ identify }).handle(Shop, checked);", noDb],
  "no-user": ["createServer({ context }).handle(Shop, handlers);", /user\b[^]*'unknown' is not assignable/],
  "no-tenant": [
    'createServer({ identify: () => ({ id: "" }), context }).handle(Shop, handlers);',
    /'tenant' is missing/,
  ],
  "test-no-db": ["testClient(Shop, handlers, { identify });", /'context' is missing/],
  "test-no-options": ["testClient(Shop, handlers);", /readonly identify/],
  "test-no-tenant": ['testClient(Shop, handlers, { identify: () => ({ id: "" }), context });', /'tenant' is missing/],
  role: ['unary(z.string(), z.string(), { access: ["amdin"] });', misspelled],
  "role-of-generated": ['withAccess(Lots, { get: ["amdin"] });', misspelled],
  "role-of-reflection": ['createServer({ identify, reflectionAccess: ["amdin"] });', misspelled],
};

test("a missing context and a misspelled role do not compile, and a short error names the cause", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "pipit-access-"));
  t.after(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, "node_modules"));
  for (const name of ["pipit", "zod", "@types"])
    symlinkSync(join(root, "node_modules", name), join(folder, "node_modules", name));
  const compilerOptions = { lib: ["esnext"], noUnusedLocals: false };
  const files = {
    "package.json": '{ "type": "module" }',
    "tsconfig.json": JSON.stringify({ extends: join(root, "tsconfig.json"), compilerOptions, include: ["*.ts"] }),
    "contract.ts": shopExample().get("contract.ts") as string,
    "correct.ts": start + correct,
    ...Object.fromEntries(Object.entries(mistakes).map(([name, [code]]) => [`${name}.ts`, start + code])),
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);

  const { output } = await run("tsc", ["--pretty", "false"], { cwd: folder });
  const errors = new Map(
    output
      .trim()
      .split(/\n(?! )/)
      .map((error) => [error.replace(/\.ts\([^]*/, ""), error]),
  );
  assert.deepEqual(new Set(errors.keys()), new Set(Object.keys(mistakes)), output);
  for (const [name, [, cause]] of Object.entries(mistakes)) {
    const error = errors.get(name) ?? "";
    assert.match(error, cause);
    assert.ok(!error.includes("Zod") && error.length < 600, error);
  }
});
