// Runs in its own process: the warning is printed once per process.
import assert from "node:assert/strict";
import { test } from "node:test";
import { array, checked, i32 } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import * as z4 from "zod";
import * as z from "zod/v3";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { createServer } from "../create-server.ts";
import type { warnOfZod3Collections } from "./zod3-warning.ts";

const Row = z.object({ id: z.number() });
const contract = (request: object) => service("example.Rows", { save: unary(request as z.ZodAny, z.array(Row)) });
const handle = (request: object, limits = {}): unknown =>
  createServer({ limits }).handle(contract(request), { save: () => [] });

test("a server warns once of a Zod 3 request with a collection, and of no request that is safe", async () => {
  const ofSafeRequests = await warningsOf(() => {
    handle(z.object({ row: Row.strict(), pair: z.tuple([Row, Row]), more: z.record(z.unknown()) }));
    handle(z.array(z.unknown()).max(500).pipe(z.array(Row)));
    handle(z.preprocess((rows) => (Array.isArray(rows) ? rows.slice(0, 500) : rows), z.array(Row)));
    handle(z.object({ ids: z.array(z.number().catch(0)), notes: z.array(z.unknown().nullish()) }));
    handle(checked(array(i32), z.array(z.number())));
    handle(z.array(Row), { maxMessageBytes: 131_072 });
    handle(z.array(Row), { maxReceiveMessageBytes: 131_072 });
    handle(z4.array(z4.number()));
    createServer().handle(contract(z.array(Row)), {} as never);
  });
  assert.deepEqual(ofSafeRequests, []);

  const Import = z.object({ rows: z.lazy(() => z.array(Row).max(500).optional()) }).refine(() => true);
  const warnings = await warningsOf(() => [handle(Import), handle(Import)]);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] as string, /example\.Rows\/save can exhaust the heap.*Upgrade to Zod 4/);
});

let copies = 0;

/** Whether a process that has not warned yet warns of this request. */
async function warnsOf(request: object, maxRequestBytes = 131_073): Promise<boolean> {
  const fresh = (await import(`./zod3-warning.ts?${++copies}`)) as {
    warnOfZod3Collections: typeof warnOfZod3Collections;
  };
  const warnings = await warningsOf(() => fresh.warnOfZod3Collections(contract(request).methods.save, maxRequestBytes));
  return warnings.length > 0;
}

test("each kind of collection causes the warning, wherever it is", async () => {
  const Rows = z.array(Row.nullish());
  const collections = [z.tuple([]).rest(Row), z.set(Row), z.map(z.string(), Row), z.record(Row), Row.catchall(Row)];
  for (const [i, request] of [...collections, z.union([Row, Rows]), Rows.pipe(z.any())].entries())
    assert.ok(await warnsOf(request), `${i}`);
});

test("a schema that is endless or not loaded yet, or whose items are never invalid, causes no warning", async () => {
  const endless = (): z.ZodTypeAny => z.object({ next: z.lazy(endless) });
  const Unloaded = z.lazy((): z.ZodTypeAny => assert.fail());
  for (const request of [endless(), Unloaded, z.array(z.any())]) assert.ok(!(await warnsOf(request)));
});
