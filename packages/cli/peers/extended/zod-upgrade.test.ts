// Releases of Zod describe the same schema differently. An upgrade must not look like a breaking change.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { unary } from "pipit";
import * as current from "zod";
import { installedTool } from "../../../../tooling/tools.ts";
import { findingsOf } from "../../test/snapshot/findings-of.ts";

function methodIn(z: typeof current) {
  const text = z.string();
  const date = z.date();
  const tree: current.ZodType = z.object({ children: z.array(z.lazy(() => tree)) });
  const message = z.object({
    formats: z.tuple([
      z.email(),
      z.uuid(),
      z.url(),
      z.httpUrl(),
      z.base64(),
      z.ipv6(),
      z.ulid(),
      z.e164(),
      z.jwt(),
      z.hex(),
    ]),
    times: z.tuple([z.iso.datetime(), z.iso.datetime({ local: true }), z.iso.date(), z.iso.time(), z.iso.duration()]),
    patterns: text.startsWith("a").includes("b").regex(/c/).max(9),
    template: z.templateLiteral(["id-", z.int()]),
    numbers: z.tuple([
      z.int().positive(),
      z.number().min(0).max(9).int(),
      z.int32(),
      z.number().multipleOf(5),
      z.int64(),
    ]),
    date,
    described: date.describe("A date"),
    named: z.object({ date }).meta({ id: "Named" }).nullish(),
    nullable: text.nullable(),
    union: z.union([text, z.number(), z.literal([true, null])]),
    tagged: z.discriminatedUnion("tag", [z.object({ tag: z.literal("a") }), z.object({ tag: z.literal("b"), text })]),
    intersection: z.object({ text }).and(z.object({ date })),
    tuples: z.tuple([z.tuple([text], date), text.optional()]),
    records: z.tuple([
      z.record(text, date),
      z.record(z.int(), text),
      z.record(z.enum(["a"]), text),
      z.partialRecord(z.enum(["a"]), text),
      z.record(z.enum(["a"]), text.optional()),
    ]),
    objects: z.tuple([z.strictObject({ text }), z.looseObject({ text })]),
    defaults: z.object({ text: text.default("a"), date: date.default(() => new Date()) }),
    unknown: z.unknown(),
    caught: text.catch(""),
    coerced: z.coerce.date(),
    preprocessed: z.preprocess(String, text),
    refined: text.refine(Boolean).transform(Number),
    json: z.json(),
    tree,
  });
  return unary(message, message);
}

async function findingsAfterUpgrade(version: string) {
  const url = pathToFileURL(join(await installedTool("zod", version), "index.js"));
  return findingsOf(methodIn((await import(url.href)) as typeof current), methodIn(current));
}

test("an upgrade from Zod 4.3 breaks no client", async () => {
  const findings = await findingsAfterUpgrade("4.3.6");
  // Single fields may be left unjudged, but no whole message.
  assert.deepEqual(
    findings.filter(({ level, path }) => level !== "not judged" || !path.includes(".")),
    [],
  );
});

test("a snapshot from Zod 4.2 says that it is incomplete", async () => {
  assert.ok((await findingsAfterUpgrade("4.2.0")).some(({ text }) => text.includes("need Zod 4.3")));
});
