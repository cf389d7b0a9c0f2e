// Checks the JSON of contracts and their OpenAPI documents with Python's jsonschema, openapi-spec-validator and schemathesis.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";
import * as c from "@pipit/codec";
import { jsonCodec } from "@pipit/formats/internal";
import { oneway, type Service, service, unary } from "@pipit/core";
import { createServer, memoryReplyStore } from "@pipit/server";
import { seededRandom } from "@pipit/simulation";
import * as z from "zod";
import { run } from "../../../../tooling/run.ts";
import { randomCodec, type Sampled } from "../../../codec/fuzz/support/random-codec.ts";
import { http, toOpenApi } from "../../src/index.ts";

const folder = mkdtempSync(join(tmpdir(), "pipit-openapi-"));
after(() => rmSync(folder, { recursive: true }));

/** Runs Python with `input` in the file `input.json`, and returns its output. */
async function python(args: readonly string[], input: unknown): Promise<string> {
  // The validator parses JSON as YAML, in which U+2028 is a line break.
  writeFileSync(join(folder, "input.json"), JSON.stringify(input).replaceAll("\u2028", "\\u2028"));
  const { ok, output } = await run(process.env["OPENAPI_PYTHON"] as string, args, { cwd: folder, timeoutMs: 600_000 });
  assert.ok(ok, output);
  return output;
}

const randomTypes: readonly Sampled[] = Array.from({ length: 120 }, (_, seed) =>
  randomCodec(seededRandom(seed)),
).filter(({ codec }) => !JSON.stringify(codec.schema).includes('"any"'));

const echoing = (name: string, types: readonly c.Codec<unknown>[]): Service =>
  service(name, Object.fromEntries(types.map((type, i) => [`m${i}`, unary(type, type)])));

/** Copies of a JSON value in which one part is replaced by another JSON type, or a property is left out. */
function mutantsOf(json: unknown): unknown[] {
  const replaced = [null, true, 0.5, [], {}];
  if (typeof json !== "object" || json === null) return replaced;
  const withPart = (key: string, part: unknown): unknown =>
    Array.isArray(json) ? json.with(Number(key), part) : { ...json, [key]: part };
  const parts = Object.entries(json).slice(0, 2);
  const missing = Array.isArray(json) ? [json.slice(1)] : parts.map(([key]) => withPart(key, undefined));
  return [...replaced, ...missing, ...parts.flatMap(([key, part]) => mutantsOf(part).map((one) => withPart(key, one)))];
}

/** Whether the codec accepts the text and drops a `null` property, as it does in an optional field. No schema offers that. */
function readsNullAsAbsent(codec: c.Codec<unknown>, text: string): boolean {
  const nullsIn = (json: string): number => json.split('":null').length;
  try {
    return nullsIn(JSON.stringify(jsonCodec(codec).toJson(jsonCodec(codec).parse(text)))) < nullsIn(text);
  } catch {
    return false;
  }
}

test("jsonschema and the JSON codec accept the same JSON, by toJsonSchema and by OpenAPI's schema", async () => {
  const cases = randomTypes.flatMap(({ codec, sample }) => {
    const valid = jsonCodec(codec).toJson(sample());
    const instances = [valid, ...mutantsOf(valid)].map((json) => JSON.stringify(json));
    const { paths, components } = toOpenApi([echoing("S", [codec])]);
    const body = paths["/S/m0"]?.post["requestBody"] as { content: { "application/json": { schema: object } } };
    // Neither schema mentions NaN and the infinities.
    const finite = instances.filter((text) => !/"NaN"|Infinity"/.test(text));
    return [
      { codec, schema: { ...body.content["application/json"].schema, components }, texts: finite },
      { codec, schema: c.toJsonSchema(codec), texts: finite },
    ];
  });
  const input = cases.map(({ schema, texts }) => ({
    schema,
    instances: texts.map((text) => JSON.parse(text) as unknown),
  }));
  const script = fileURLToPath(new URL("validate.py", import.meta.url));
  const verdicts = JSON.parse(await python([script, "input.json"], input)) as boolean[][];
  cases.forEach(({ codec, schema, texts }, i) => {
    texts.forEach((text, k) => {
      const parse = (): unknown => jsonCodec(codec).parse(text);
      if (verdicts[i]?.[k] === true) assert.doesNotThrow(parse, JSON.stringify(schema));
      else if (!readsNullAsAbsent(codec, text))
        assert.throws(parse, c.CodecError, `${text} by ${JSON.stringify(schema)}`);
    });
  });
  for (const verdict of [true, false]) assert.ok(verdicts.flat().filter((one) => one === verdict).length > 200);
});

interface Tree {
  size: number;
  children: Tree[];
}
const Tree: c.Codec<Tree> = c.struct({ size: c.u8, children: c.array(c.lazy(() => Tree)) }, { name: "Tree" });
const ZodTree: z.ZodType<Tree> = z.object({ size: z.int().min(0), children: z.array(z.lazy(() => ZodTree)).max(2) });
const Scalars = c.struct({ id: c.u64, text: c.string, at: c.date, key: c.uuid, data: c.bytes, ratio: c.f32 });
const Containers = c.message({
  counts: c.implicit(c.array(c.i64)),
  names: c.optional(c.set(c.string)),
  extra: c.optional(c.record(c.any)),
  state: c.optional(c.openEnumeration({ open: 0, paid: 1 }), { default: "open" }),
  payment: c.nullable(c.union({ cash: c.i8, card: c.enumeration(["visa"]) })),
});
const Shop = service("shop.Shop", {
  scalars: unary(Scalars, Scalars),
  containers: unary(Containers, Containers),
  // schemathesis 4.32 turns `prefixItems` in a response into a schema that it then rejects.
  pairs: unary(c.map(c.i64, c.tuple([c.bool])), c.u32),
  tree: unary(Tree, Tree, { idempotency: "once" }),
  zod: unary(z.object({ tree: ZodTree }), z.object({ tree: ZodTree })),
  fail: unary(c.i64, c.bool, { errors: { soldOut: c.struct({ id: c.i64 }) } }),
  untyped: unary(),
  log: oneway(c.string),
});

test("openapi-spec-validator accepts a document with every kind of type", async () => {
  const random = echoing(
    "Random",
    randomTypes.slice(0, 15).map(({ codec }) => codec),
  );
  const output = await python(["-m", "openapi_spec_validator", "input.json"], toOpenApi([Shop, random]));
  assert.match(output, /OK/);
});

test("schemathesis finds no server error, and no response that departs from the document", async () => {
  const calls = new Set<string>();
  const echo = <T>(request: T): T => request;
  // The server has an interceptor and no users, so it would refuse the short idempotency keys of schemathesis.
  await using server = createServer({ replyStore: memoryReplyStore(), callerKey: () => "" }).handle(Shop, {
    scalars: echo,
    containers: echo,
    pairs: ({ size }) => size,
    tree: echo,
    zod: echo,
    untyped: echo,
    fail: (id, context) => Promise.reject(context.error("soldOut", { id })),
    log() {},
  });
  server.use((call, next) => (calls.add(call.method.name), next(call)));
  const { port } = await server.listen({ port: 0, host: "127.0.0.1", transport: http() });
  const checks = "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance";
  const options = `--seed 1 --max-examples 15 --phases fuzzing --no-shrink --suppress-health-check all --generation-database none`;
  const args = `-m schemathesis.cli run input.json --url http://127.0.0.1:${port} --checks ${checks} ${options}`;
  await python([...args.split(" "), "--request-timeout", "120"], toOpenApi([Shop]));
  assert.deepEqual([...calls].sort(), Object.keys(Shop.methods).sort());
});
