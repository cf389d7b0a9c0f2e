// A contract in `zod/mini` is described like its twin in classic Zod, so that a switch is no change of the contract.
// Runs in its own process: the commands register the project's Zod for the whole process.
import assert from "node:assert/strict";
import { readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import type { Service } from "pipit";
import { importModule } from "../../src/contracts/import-module.ts";
import { pipit } from "../pipit.ts";
import { git, writeIn } from "../project.ts";
import { outputOf, serveEcho } from "./echo.ts";
import { projectFolder } from "./temporal.ts";

/** Each field as users write it in classic Zod, and in `zod/mini`. */
const twins: Record<string, readonly [classic: string, mini: string]> = {
  title: ["z.string().trim().min(1).max(200)", "z.string().check(z.trim(), z.minLength(1), z.maxLength(200))"],
  code: ["z.string().regex(/^[a-z]*$/)", "z.string().check(z.regex(/^[a-z]*$/))"],
  email: ["z.email().optional()", "z.optional(z.email())"],
  note: ['z.string().describe("A note").nullable()', 'z.nullable(z.string().check(z.describe("A note")))'],
  nickname: ["z.string().nullish()", "z.nullish(z.string())"],
  count: ["z.number().int().min(0).max(99).default(1)", "z._default(z.int().check(z.gte(0), z.lte(99)), 1)"],
  price: ["z.number().positive()", "z.number().check(z.positive())"],
  even: ["z.int32().refine((n) => n % 2 === 0)", "z.int32().check(z.refine((n) => n % 2 === 0))"],
  page: ["z.coerce.number().catch(1)", "z.catch(z.coerce.number(), 1)"],
  length: ["z.string().transform((text) => text.length)", "z.pipe(z.string(), z.transform((text) => text.length))"],
  serial: ["z.int64()", "z.int64()"],
  createdAt: ["z.date()", "z.date()"],
  day: ["z.instanceof(Temporal.PlainDate)", "z.instanceof(Temporal.PlainDate)"],
  at: [
    'z.instanceof(Temporal.Instant).describe("When").optional()',
    'z.optional(z.instanceof(Temporal.Instant).check(z.describe("When")))',
  ],
  photo: ["z.instanceof(Uint8Array).optional()", "z.optional(z.instanceof(Uint8Array))"],
  state: ["State", "State"],
  tags: ["z.string().array().max(5).readonly()", "z.readonly(z.array(z.string()).check(z.maxLength(5)))"],
  labels: ["z.record(z.string(), z.boolean())", "z.record(z.string(), z.boolean())"],
  owner: ["User.extend({ age: z.int() })", "z.extend(User, { age: z.int() })"],
  changes: ["User.partial()", "z.partial(User)"],
  editor: ['User.refine(({ name }) => name !== "root")', 'User.check(z.refine(({ name }) => name !== "root"))'],
  payment: ["Payment", "Payment"],
  tree: ["Tree", "Tree"],
};

function sourceOf(specifier: string, side: 0 | 1, changed: Record<string, string> = {}): string {
  const fields = Object.entries(twins).map(([name, twin]) => `${name}: ${changed[name] ?? twin[side]}`);
  return `import { serverStream, service, unary } from "pipit";
    import * as z from "${specifier}";
    import * as mini from "${import.meta.resolve("zod/mini")}";
    export const State = z.enum(["open", "closed"]);
    export const User = z.object({ name: z.string() });
    export const Tree = z.object({ get children() { return z.array(Tree); } });
    export const Payment = z.discriminatedUnion("kind", [
      z.object({ kind: z.literal("cash") }),
      z.object({ kind: z.literal("card"), digits: z.string() }),
    ]);
    export const Order = z.object({ ${fields.join()} });
    export const Echo = service("test.Echo", {
      take: unary(Order, z.string(), { errors: { taken: User } }),
      watch: serverStream(z.void(), User),
    });`;
}

/** Creates a project that has Zod installed. */
function zodProject(t: TestContext): string {
  const folder = projectFolder(t);
  symlinkSync(fileURLToPath(new URL(".", import.meta.resolve("zod/package.json"))), join(folder, "node_modules/zod"));
  return folder;
}

/** What the commands write and print about a contract. */
async function descriptionsOf(folder: string, source: string): Promise<string> {
  const contract = writeIn(folder, "echo.ts", source);
  const texts: string[] = [];
  for (const name of ["api.json", "echo.proto"]) {
    const { code, out, errors } = await pipit(["export", contract, join(folder, name)]);
    assert.equal(code, 0, errors);
    texts.push(readFileSync(join(folder, name), "utf8"), (out + errors).replaceAll(folder, ""));
  }
  for (const [command = "", ...rest] of [["openapi"], ["describe"], ["template", "Echo/take"]])
    texts.push(await outputOf(command, "--contract", contract, ...rest));
  return texts.join("\n");
}

test("the commands describe zod/mini, alone or inside classic Zod, as classic Zod describes itself", async (t) => {
  // This project comes first and has no Zod to register, so its schemas use their own Standard JSON Schema.
  const expected = await descriptionsOf(projectFolder(t), sourceOf(import.meta.resolve("zod"), 0));
  assert.match(expected, /"maxLength": 200/);
  assert.equal(await descriptionsOf(zodProject(t), sourceOf("zod/mini", 1)), expected);
  assert.equal(await descriptionsOf(zodProject(t), sourceOf("zod", 0)), expected);
  const mixed = sourceOf("zod", 0, { nickname: "mini.nullish(mini.string())" });
  assert.equal(await descriptionsOf(zodProject(t), mixed), expected);
});

test("check passes after a switch to zod/mini, and reports a breaking change in it", async (t) => {
  const folder = zodProject(t);
  const [snapshot, proto] = [join(folder, "api.json"), join(folder, "echo.proto")];
  const classic = writeIn(folder, "classic.ts", sourceOf("zod", 0));
  for (const file of [snapshot, proto]) await pipit(["export", classic, file]);
  for (const command of ["init", "add api.json", "commit -m snapshot"]) git(folder, ...command.split(" "));

  const mini = writeIn(folder, "mini.ts", sourceOf("zod/mini", 1));
  assert.equal((await pipit(["check", mini, proto])).code, 0);
  const switched = await pipit(["check", mini, snapshot, "--against", "HEAD"]);
  assert.equal(switched.code, 0, switched.out);
  assert.doesNotMatch(switched.out, /warning/);

  const changes = { day: "z.instanceof(Temporal.PlainTime)", price: "z.number().check(z.gte(5))" };
  const changed = writeIn(folder, "changed.ts", sourceOf("zod/mini", 1, changes));
  await pipit(["export", changed, snapshot]);
  const { code, out } = await pipit(["check", changed, snapshot, "--against", "HEAD"]);
  assert.equal(code, 1);
  for (const field of Object.keys(changes)) assert.match(out, new RegExp(`breaking.*request\\.${field}`));
});

test("call converts the dates, bigints and Temporal values of a zod/mini contract", async (t) => {
  const source = `import { service, string, unary } from "pipit";
    import * as z from "zod/mini";
    const Request = z.object({ at: z.date(), serial: z.bigint(), day: z.instanceof(Temporal.PlainDate) });
    export const Echo = service("test.Echo", { take: unary(Request, string) });`;
  const contract = writeIn(zodProject(t), "echo.ts", source);
  const { Echo } = (await importModule(contract)) as { Echo: Service };
  const { addresses, received } = await serveEcho(t, Echo.methods["take"]?.request);
  const json = '{"at":"1970-01-01T00:00:00Z","serial":"7","day":"2030-01-31"}';
  for (const address of addresses) await outputOf("call", "--contract", contract, address, "Echo/take", json);
  const expected = { at: new Date(0), serial: 7n, day: "2030-01-31" };
  const got = (received as { day: object }[]).map((request) => ({
    ...request,
    day: JSON.parse(JSON.stringify(request.day)) as unknown,
  }));
  assert.deepEqual(got, [expected, expected]);
});
