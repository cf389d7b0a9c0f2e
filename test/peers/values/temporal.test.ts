/// <reference lib="esnext.temporal" />
// Runs in its own process: removes the global `Temporal`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createServer, service, unary } from "pipit";
import { createFetchClient } from "pipit/http/client";
import { http } from "pipit/http";
import * as z from "zod";
import { overEveryTransport } from "../../../packages/conformance/test/support/every-transport.ts";
import { show, timeFields, times } from "../../../packages/conformance/test/support/temporal-values.ts";
import { load, type Untyped } from "./libraries.ts";

const [{ type, scope }, { Schema }] = await Promise.all([load("arktype"), load("effect")]);
const day = Temporal.PlainDate.from("2030-01-31");
const text = "2030-01-31";
const Day = type.instanceOf(Temporal.PlainDate);
const EffectDay = Schema.instanceOf(Temporal.PlainDate);

/** A schema, what is sent, and what the receiver gets. */
const rows: Readonly<Record<string, readonly [Untyped, unknown, unknown]>> = {
  "ArkType, all classes": [type(timeFields((one) => type.instanceOf(one))), times, times],
  "ArkType, classes from text": [
    type(timeFields((one) => type.instanceOf(one))),
    JSON.parse(JSON.stringify(times)),
    times,
  ],
  "ArkType, text and any value": [
    type({ a: "string.date.iso", b: "unknown", c: "unknown[]", d: "Date | string" }),
    { a: day, b: day, c: [day], d: day, undeclared: day },
    { a: text, b: day, c: [day], d: text, undeclared: day },
  ],
  "ArkType, wrapped classes": [
    type({
      "a?": Day.or("null"),
      b: Day.narrow(() => true).array(),
      c: [Day, "string"],
      d: { "[string]": Day },
      e: Day.or("undefined"),
    }),
    { a: text, b: [text], c: [text, day], d: { x: text }, e: text },
    { a: day, b: [day], c: [day, text], d: { x: day }, e: day },
  ],
  "ArkType, a tagged union": [
    type({ is: "'text'", at: "string" }).or({ is: "'day'", at: Day }).array(),
    [
      { is: "text", at: day },
      { is: "day", at: text },
    ],
    [
      { is: "text", at: text },
      { is: "day", at: day },
    ],
  ],
  "ArkType, a recursion": [
    scope({ tree: { at: Day, "next?": "tree" } }).export().tree,
    { at: text, next: { at: text } },
    { at: day, next: { at: day } },
  ],
  "Effect, a class": [Schema.toStandardSchemaV1(Schema.Struct({ at: EffectDay })), { at: day }, { at: day }],
  "Effect, text": [Schema.toStandardSchemaV1(Schema.Struct({ at: Schema.String })), { at: day }, { at: text }],
};

for (const [name, [schema, sent, received]] of Object.entries(rows)) {
  test(`a field gets the type that it declares [${name}]`, async () => {
    let request: unknown;
    const handlers = { echo: (given: unknown) => ((request = given), sent) };
    await overEveryTransport(
      { contract: service("Clock", { echo: unary(schema, schema) }), handlers },
      async (clock) => {
        const reply = await Promise.resolve(clock["echo"]?.(sent));
        assert.deepEqual(show([request, reply]), show([received, received]));
      },
    );
  });
}

test("without the global Temporal, text stays text, and an undeclared value fails clearly", async (t) => {
  const Visit = z.object({ day: z.instanceof(Temporal.PlainDate), note: z.string() });
  const Clinic = service("Clinic", { declared: unary(Visit, Visit), undeclared: unary() });
  await using server = createServer().handle(Clinic, { declared: (visit) => visit, undeclared: () => day });
  const url = `http://127.0.0.1:${(await server.listen({ transport: http() })).port}`;
  const native = Temporal;
  Reflect.deleteProperty(globalThis, "Temporal");
  t.after(() => Object.assign(globalThis, { Temporal: native }));
  const clinic = createFetchClient(Clinic, { url });
  assert.deepEqual(show(await clinic.declared({ day, note: day as never })), show({ day, note: text }));
  await assert.rejects(clinic.undeclared(undefined), /Temporal.PlainDate needs the global Temporal. Load a polyfill/);
});
