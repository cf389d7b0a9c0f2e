import assert from "node:assert/strict";
import { test } from "node:test";
import { any } from "@pipit/codec";
import { type Method, service, unary } from "@pipit/core";
import { z } from "zod";
import { requestCheck } from "./request-check.ts";

async function check(schema: unknown, request: unknown): Promise<unknown> {
  const method: Method = service("test.Shop", { buy: unary(schema as typeof any, any) }).methods.buy;
  return requestCheck(method)(request);
}

test("a request without a schema only loses its unknown fields", () => {
  const { buy } = service("test.Shop", { buy: unary() }).methods;
  const photo = new Blob([]);
  assert.deepEqual(requestCheck(buy)({ photo, $unknown: Uint8Array.of(1) }), { photo });
});

test("a request passes if the backend gets a value that is encoded alike", async () => {
  const Photo = z.object({ data: z.instanceof(Uint8Array) });
  for (const [schema, request] of [
    [Photo, { data: Buffer.of(1) }],
    [any, { data: Buffer.of(1) }],
    [Photo.refine(async () => true), { data: Uint8Array.of(1) }],
  ]) {
    assert.equal(await check(schema, request), request);
  }
});

test("a refusal says what the backend's schema would do, also if that is asynchronous", async () => {
  const Rows = z.object({ id: z.number().min(1), rows: z.array(z.object({})).optional() });
  for (const schema of [Rows, Rows.refine(async () => true)]) {
    for (const [request, message] of [
      [{ id: 0 }, /test\.Shop\/buy: its schema rejects .*\$\.id/],
      [{ id: 1, absent: undefined, rows: [{}, { tenant: "t" }] }, /drops the field "tenant"/],
    ] as const) {
      await assert.rejects(check(schema, request), { name: "TypeError", message });
    }
  }
  const Wrapped = z.object({ at: z.object({ ms: z.number() }).transform(({ ms }) => new Date(ms)) });
  await assert.rejects(check(Wrapped, { at: { ms: 5 } }), /would change it again/);
});

test("files pass in any collection", async () => {
  const [file, blob] = [new File([], "a"), new Blob([])];
  const Blobs = z.set(z.instanceof(Blob));
  const Album = z.object({
    cover: z.file(),
    at: z.date(),
    byName: z.map(z.string(), z.array(Blobs)),
    title: z.string(),
  });
  const album = { cover: file, at: new Date(5), byName: new Map([["a", [new Set([blob])]]]), title: "file 0" };
  assert.equal(await check(Album, album), album);
  await assert.rejects(check(any, { file, load: Promise.resolve() }), /\$\.load/);
});
