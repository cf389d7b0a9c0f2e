import assert from "node:assert/strict";
import { service, unary } from "pipit";
import { z } from "zod";
import { overEveryTransport } from "../../../packages/conformance/test/support/every-transport.ts";
import type { Untyped } from "../../../packages/conformance/test/support/random-schemas.ts";

type Row = readonly [schema: Untyped, sent: unknown, arrives?: unknown];

/** Sends the value of each row to its schema, as a request and as a reply, on every transport. */
export function eachRow(
  rows: readonly Row[],
  check: (call: () => Promise<unknown>, row: Row, what: string) => Promise<void>,
): Promise<void> {
  const methods: Record<string, Untyped> = {};
  const handlers: Record<string, (request: unknown) => unknown> = {};
  rows.forEach(([schema, sent], i) => {
    methods[`request${i}`] = unary(schema, z.unknown());
    handlers[`request${i}`] = (request) => request;
    methods[`reply${i}`] = unary(z.unknown(), schema);
    handlers[`reply${i}`] = () => sent;
  });
  return overEveryTransport({ contract: service("values.Rows", methods), handlers }, async (client: Untyped, name) => {
    for (const [i, row] of rows.entries()) {
      await check(() => client[`request${i}`](row[1]), row, `request ${i} over ${name}`);
      await check(() => client[`reply${i}`](null), row, `reply ${i} over ${name}`);
    }
  });
}

/** Asserts that the value of each row arrives as the row says, or else as it was sent. */
export const arrives = (rows: readonly Row[]): Promise<void> =>
  eachRow(rows, async (call, [, sent, expected = sent], what) => assert.deepEqual(await call(), expected, what));
