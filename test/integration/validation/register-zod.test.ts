// Runs in its own process: `registerZod` applies to the whole process.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, Reflection, registerZod, service, type Service, unary } from "pipit";
import { toOpenApi } from "pipit/http";
import * as classic from "zod";
import * as z from "zod/mini";
import * as z3 from "zod/v3";

const Mini = service("Shop", {
  order: unary(z.object({ sku: z._default(z.string().check(z.maxLength(9)), "secret"), at: z.date() }), z.void()),
});
const Classic = service("Shop", {
  order: unary(classic.object({ sku: classic.string().max(9).default("secret"), at: classic.date() }), classic.void()),
});

async function reflectionOf(contract: Service): Promise<string> {
  await using server = createServer({ reflection: true }).handle(contract, { order: () => undefined });
  await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
  return JSON.stringify((await client.service(Reflection).list({ jsonSchemas: true })).services);
}

test("OpenAPI asks for registerZod once, and with it describes zod/mini like classic Zod, as reflection does", async (t) => {
  const { mock } = t.mock.method(process, "emitWarning", () => undefined);
  const [document, reflection] = [toOpenApi([Classic]), await reflectionOf(Classic)];
  assert.notDeepEqual(toOpenApi([Mini]), document);
  toOpenApi([Mini]);
  assert.equal(mock.callCount(), 1);
  assert.match(String(mock.calls[0]?.arguments[0]), /any JSON in Shop\/order.*registerZod\(z\)/);

  registerZod(z);
  assert.deepEqual(toOpenApi([Mini]), document);
  toOpenApi([service("Other", { name: unary(z.string(), z.string()) })]);
  assert.equal(mock.callCount(), 1);
  assert.equal(await reflectionOf(Mini), reflection);
  assert.match(reflection, /"maxLength":9/);
  assert.doesNotMatch(reflection, /secret/);
});

test("registerZod takes either module of Zod 4, and refuses anything else", () => {
  registerZod(classic);
  for (const wrong of [undefined, z3, z.string(), z.toJSONSchema, { ...z, core: { version: { major: 4, minor: 1 } } }])
    assert.throws(() => registerZod(wrong as never), /^TypeError: registerZod takes the module of Zod 4\.2/);
});
