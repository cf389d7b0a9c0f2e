import assert from "node:assert/strict";
import { test } from "node:test";
import type { Method } from "@pipit/core";
import { string, unary } from "pipit";
import * as z from "zod";
import { judgeMethod } from "../../src/snapshot/compare-snapshots.ts";
import { failsCheck } from "../../src/snapshot/finding.ts";
import { formatSnapshot, parseSnapshot, type Snapshot } from "../../src/snapshot/snapshot.ts";
import { staleParts } from "../../src/snapshot/stale-parts.ts";
import { findingsOf, snapshotOf } from "./findings-of.ts";

const request = (a: z.ZodType): Method => unary(z.object({ a }), string);
const reply = (a: z.ZodType): Method => unary(string, z.object({ a }));
const page = (max: number) => z.string().transform(Number).pipe(z.int().max(max));
const failures = (old: Method, now: Method): string[] =>
  findingsOf(old, now)
    .filter(failsCheck)
    .map(({ path, text }) => `${path}: ${text}`);
const fileOf = (method: Method) => JSON.parse(formatSnapshot(snapshotOf(method))) as Record<string, unknown>;
const parsed = (file: object): Snapshot => parseSnapshot(Buffer.from(JSON.stringify(file)), "api.json");

function tree(max: number): z.ZodType {
  const Node: z.ZodType = z.object({
    children: z.map(
      z.int().max(max),
      z.lazy(() => Node),
    ),
  });
  return Node;
}

const limited: readonly ((max: number) => z.ZodType)[] = [
  page,
  (max) => page(max).optional().describe("A page"),
  (max) => z.array(page(max).nullable()),
  (max) => page(max).refine(Boolean).default(1),
  (max) => z.lazy(() => page(max)),
  (max) => page(max).transform(String).pipe(z.string()),
  (max) => page(max).meta({ id: "Page" }),
  (max) =>
    z
      .string()
      .transform((text) => ({ n: text }))
      .pipe(z.object({ n: page(max) })),
  (max) => z.codec(z.string(), z.int().max(max), { decode: Number, encode: String }),
  (max) => z.union([z.object({ n: page(500) }), z.object({ n: page(max), b: z.string() })]),
  (max) => z.set(z.string().max(max)),
  (max) => z.set(z.string()).max(max),
  (max) => z.map(z.string().max(max), z.int()),
  (max) => z.map(z.string(), z.set(z.object({ n: z.int().max(max) }))),
  tree,
];

test("a narrower rule after .pipe(), or in a map or set, breaks requests, and a wider one breaks replies", () => {
  for (const type of limited) {
    const [wide, narrow] = [type(500), type(5)];
    assert.match(failures(request(wide), request(narrow)).join(), /server requires max\w+ 5,/, String(type));
    assert.match(failures(reply(narrow), reply(wide)).join(), /client requires max\w+ 5,/, String(type));
    assert.deepEqual(failures(request(narrow), request(wide)), [], String(type));
    assert.deepEqual(failures(reply(wide), reply(narrow)), [], String(type));
  }
});

test("a finding names the inner schema", () => {
  assert.deepEqual(failures(request(page(500)), request(page(5))), [
    "S/m request.a(pipe 1): server requires maximum 5, client allows 500",
  ]);
  const users = (fields: z.ZodRawShape) => request(z.map(z.string(), z.object(fields)));
  assert.deepEqual(failures(users({}), users({ name: z.string() })), [
    "S/m request.a{}.name: client does not have it, server requires it",
  ]);
  assert.deepEqual(failures(users({}), users({ name: z.string().optional() })), []);
});

test("the cases of a union may be reordered", () => {
  const cases = [5, 500].map((max) => z.object({ tag: z.literal(`to${max}`), n: page(max) }));
  assert.deepEqual(failures(request(z.union(cases)), request(z.union(cases.toReversed()))), []);
});

test("a file has inner schemas in a table beside its methods, and a change of one makes it stale", () => {
  const file = fileOf(request(page(500)));
  assert.deepEqual(file["methods"], fileOf(request(page(5)))["methods"]);
  assert.deepEqual(parsed(file), snapshotOf(request(page(500))));
  assert.deepEqual(
    staleParts(parsed(file).methods, snapshotOf(request(page(5))).methods).map(({ path }) => path),
    ["S/m request.a(pipe 1)"],
  );
  assert.throws(() => parsed({ ...file, innerSchemas: { "S/m request": { $: [null] } } }), /damaged: "innerSchemas"/);
});

test("a snapshot without the table is not stale, and breaks no client", () => {
  const method = request(z.set(page(500)));
  const [earlier, now] = [parsed({ ...fileOf(method), innerSchemas: undefined }), snapshotOf(method)];
  assert.deepEqual(staleParts(earlier.methods, now.methods), []);
  assert.deepEqual(judgeMethod("S/m", earlier, now), []);
});

test("a rule within many maps is compared, and one beyond the limit is not", () => {
  const nested = (max: number, depth = 8): z.ZodType =>
    depth === 0 ? page(max) : z.object({ a: z.map(z.string(), nested(max, depth - 1)).optional() });
  assert.match(failures(request(nested(500)), request(nested(5))).join(), /server requires maximum 5,/);
  const tooDeep = request(nested(5, 70));
  assert.deepEqual(failures(request(nested(500, 70)), tooDeep), []);
});
