// Dates and bigints from curl, for the validators that describe themselves in JSON Schema.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";
import type { MessageSource } from "@pipit/core";
import { any, createServer, service, unary } from "pipit";
import { httpHandler, toOpenApi } from "pipit/http";
import type * as valibot from "valibot";

const library = createRequire(process.env["VALIDATORS"] as string);
const v = library("valibot") as typeof valibot;
const { toStandardJsonSchema: wrap } = library("@valibot/to-json-schema") as {
  toStandardJsonSchema: (schema: valibot.GenericSchema) => MessageSource;
};
const { type: ark, scope } = library("arktype") as {
  type: (definition: unknown) => MessageSource;
  scope: (definitions: object) => { export(): Record<"tree", MessageSource> };
};

const text = "2030-01-31T12:00:00Z";
const date = new Date(text);

/** Posts JSON to a method, and returns what its handler got, or else the error. */
async function received(schema: MessageSource, json: unknown): Promise<unknown> {
  let request: unknown;
  const Hotel = service("Hotel", { book: unary(schema, any) });
  await using server = createServer({ strict: { except: ["authentication"] } });
  server.handle(Hotel, { book: (value) => void (request = value) });
  const init = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(json) };
  const response = await httpHandler(server).fetch(new Request("http://localhost/Hotel/book", init));
  return response.ok ? request : await response.text();
}

/** Each message is made once as JSON, and once as the handler must get it. */
type Case = [schema: MessageSource, message: (at: unknown, id: unknown) => unknown];

const events = (at: unknown) => [
  { type: "date", at },
  { type: "text", at: text },
];
const tree = (): valibot.GenericSchema => v.object({ at: v.date(), next: v.optional(v.lazy(tree)) });

const cases: Record<string, Case[]> = {
  ArkType: [
    [ark("Date"), (at) => at],
    [ark({ at: "Date | null", "ids?": "bigint[]", note: "string" }), (at, id) => ({ at, ids: [id], note: text })],
    [ark({ "[string]": ["Date > 0", "bigint"] }), (at, id) => ({ a: [at, id] })],
    [ark(["Date", ":", () => true]), (at) => at],
    [ark([[{ type: "'date'", at: "Date" }, "|", { type: "'text'", at: "string" }], "[]"]), events],
    [scope({ tree: { at: "Date", "next?": "tree" } }).export().tree, (at) => ({ at, next: { at } })],
    [ark({ at: "Date | string", id: "bigint" }), (_, id) => ({ at: text, id })],
  ],
  "Valibot in toStandardJsonSchema": [
    [
      wrap(
        v.pipe(
          v.object({ at: v.nullish(v.date()), id: v.bigint() }),
          v.check(() => true),
        ),
      ),
      (at, id) => ({ at, id }),
    ],
    [wrap(tree()), (at) => ({ at, next: { at } })],
    [wrap(v.lazy(tree)), (at) => ({ at, next: { at } })],
    [
      wrap(
        v.pipe(
          v.string(),
          v.transform((at) => new Date(at)),
          v.date(),
        ),
      ),
      (at) => at,
    ],
  ],
};

for (const [name, schemas] of Object.entries(cases)) {
  test(`${name} gets dates and bigints from plain JSON, and toOpenApi is silent about them`, async (t) => {
    for (const [schema, message] of schemas)
      assert.deepEqual(await received(schema, message(text, "7")), message(date, 7n));
    const { mock } = t.mock.method(process, "emitWarning", () => undefined);
    for (const [schema] of schemas) toOpenApi([service("Hotel", { book: unary(schema, any) })]);
    assert.deepEqual(
      mock.calls.map((call) => call.arguments[0]),
      [],
    );
  });
}

test("ArkType's reply of undefined has no content", () => {
  const { paths } = toOpenApi([service("S", { m: unary(any, ark("undefined")) })]);
  assert.match(JSON.stringify(paths), /"200":\{"description":"The call succeeded. The body is empty."\}/);
});
