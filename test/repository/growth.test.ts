import assert from "node:assert/strict";
import { test } from "node:test";
import { checkGrowth } from "../../tooling/growth.ts";

/** Checks a decoder that is given as code, with `size` as its input. */
function check(code: string): ReturnType<typeof checkGrowth> {
  const source = `export const family = () => ({
    name: "sample",
    size: 2000,
    isRefusal: (error) => error instanceof RangeError,
    build: (size) => ({ bytes: size, decode() { ${code} } }),
  });`;
  return checkGrowth(`data:text/javascript,${encodeURIComponent(source)}`, 7);
}

test("a decoder passes if its cost is linear, or if it refuses a large message", async () => {
  await check("return Array.from({ length: size }, String)");
  const costs = await check("if (size > 2000) throw new RangeError('too long'); return new Uint8Array(size * size)");
  assert.equal(costs.at(-1)?.refusal, "RangeError: too long");
});

test("quadratic memory fails with the seed and the size", async () => {
  await assert.rejects(
    check("return new Uint8Array(size * size)"),
    /family\(7\)[^]+size 20000: Error: The cost is not bounded/,
  );
});

test("an error that is not a refusal fails", async () => {
  await assert.rejects(check("throw new TypeError('a bug')"), /size 2000: TypeError: a bug/);
});
