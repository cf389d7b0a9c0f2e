import assert from "node:assert/strict";
import { test } from "node:test";
import v8 from "node:v8";
import { omitUndefined } from "./omit-undefined.ts";

const rows = (length: number): object[] => Array.from({ length }, (_, id) => ({ id, note: undefined }));

test("a request is refused only if its undefined properties would take a quarter of the heap", (t) => {
  const heap = { ...v8.getHeapStatistics(), heap_size_limit: 16 * 2 ** 20 };
  t.mock.method(v8, "getHeapStatistics", () => heap);
  assert.throws(() => omitUndefined(rows(5000)), {
    code: "resource_exhausted",
    message: /strict rule undefined-properties/,
  });
  const request = rows(4000);
  omitUndefined(request);
  assert.deepEqual(request.at(-1), { id: 3999 });
  omitUndefined(Array.from({ length: 50_000 }, (_, id) => ({ id })));
});
