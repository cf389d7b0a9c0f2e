// Snapshots and OpenAPI documents of validators that describe themselves only in part, or not at all.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";
import { test } from "node:test";
import type { MessageSource, Method } from "@pipit/core";
import { service, string, unary } from "pipit";
import { toOpenApi } from "pipit/http";
import type * as valibot from "valibot";
import * as mini from "zod/mini";
import { entryLines, undescribedLines } from "../../src/snapshot/report.ts";
import { summarize } from "../../src/snapshot/summary.ts";
import { snapshotOf } from "../../test/snapshot/findings-of.ts";

const library = createRequire(process.env["VALIDATORS"] as string);
const v = library("valibot") as typeof valibot;
const { toStandardJsonSchema } = library("@valibot/to-json-schema") as {
  toStandardJsonSchema: (schema: valibot.GenericSchema) => MessageSource;
};

const taking = (entries: valibot.ObjectEntries): Method => unary(toStandardJsonSchema(v.object(entries)), string);
const name = v.pipe(v.string(), v.trim(), v.maxLength(9));

/** The warnings and breaking changes of an edit of a request's fields. */
function linesOf(old: valibot.ObjectEntries, now: valibot.ObjectEntries): string[] {
  return entryLines(
    summarize(snapshotOf(taking(old)), snapshotOf(taking(now))).entries,
    snapshotOf(taking(now)),
  ).filter((line) => /^(?:warning|breaking)/.test(line));
}

test("Zod 3, Zod 4.1, zod/mini and unwrapped Valibot get a warning with the remedy", () => {
  for (const z of [library("zod3"), library("zod41"), mini, v] as (typeof mini)[]) {
    const lines = undescribedLines(snapshotOf(unary(z.object({ name: z.string() }), string)));
    assert.equal(lines.length, 1);
    assert.match(String(lines), /^warning: changes of S\/m request cannot be judged: .*Zod 4\.3.*toStandardJsonSchema/);
  }
});

test("a Valibot action or type that JSON Schema lacks hides nothing else", () => {
  const others = [
    v.date(),
    v.bigint(),
    v.set(v.string()),
    v.custom(Boolean),
    v.pipe(v.string(), v.check<string>(Boolean)),
  ];
  for (const a of [name, v.optional(v.bigint(), 1n), ...others]) {
    assert.deepEqual(undescribedLines(snapshotOf(taking({ a }))), []);
    assert.deepEqual(linesOf({ a }, { a }), []);
    assert.deepEqual(linesOf({ a }, { a, shop: v.string() }), [
      "breaking: S/m request.shop: client does not have it, server requires it",
    ]);
  }
  assert.match(String(linesOf({ name }, { name: v.pipe(name, v.maxLength(8)) })), /^breaking: .*maxLength 8/);
  assert.match(
    String(linesOf({ at: v.string() }, { at: v.date() })),
    /^breaking: .*the type changed from string to date$/,
  );
});

test("a new Valibot check fails the check, and a new brand does not", () => {
  assert.deepEqual(linesOf({ name }, { name: v.pipe(name, v.check<string>(Boolean)) }), [
    "breaking: S/m request.name: Valibot's check is new, so old clients' calls may fail, or deliver another value. " +
      "Apply it in the handler, or to a new field",
  ]);
  assert.deepEqual(linesOf({ name }, { name: v.pipe(name, v.brand("Name")) }), []);
});

test("a computed Valibot default is the same in each snapshot", () => {
  const method = taking({ id: v.optional(v.string(), () => randomUUID()) });
  assert.deepEqual(snapshotOf(method), snapshotOf(method));
});

test("toOpenApi shows a constant Valibot default, and omits a computed one", () => {
  const computed = v.optional(v.string(), () => "computed");
  const m = taking({ id: computed, wrapped: v.nullable(computed), color: v.optional(v.string(), "red") });
  const text = JSON.stringify(toOpenApi([service("S", { m })]));
  assert.doesNotMatch(text, /computed/);
  assert.match(text, /"default":"red"/);
});

test("toOpenApi describes a Valibot message with trim, a date and a void reply", (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  const request = toStandardJsonSchema(v.object({ name, at: v.date(), id: v.optional(v.bigint(), 1n) }));
  const { paths } = toOpenApi([service("S", { m: unary(request, toStandardJsonSchema(v.void())) })]);
  const properties = {
    name: { type: "string", maxLength: 9 },
    at: { type: "string", format: "date-time" },
    id: { type: "string", pattern: "^-?[0-9]+$", examples: ["0"], default: "1" },
  };
  const { requestBody, responses } = paths["/S/m"]?.post ?? {};
  const schema = { type: "object", properties, required: ["name", "at"] };
  assert.deepEqual(requestBody, { required: true, content: { "application/json": { schema } } });
  assert.deepEqual((responses as Record<string, unknown>)["200"], {
    description: "The call succeeded. The body is empty.",
  });
  assert.equal(mock.callCount(), 0);
});
