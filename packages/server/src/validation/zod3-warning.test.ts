// Runs in its own process: the warning is printed once per process.
import assert from "node:assert/strict";
import { test } from "node:test";
import { array, checked, i32 } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import * as z4 from "zod";
import * as z from "zod/v3";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { createServer } from "../create-server.ts";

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
