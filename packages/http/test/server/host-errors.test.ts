import assert from "node:assert/strict";
import { test } from "node:test";
import { httpHandler } from "../../src/index.ts";
import { createShop, summary } from "./adapters.ts";

const failures: readonly [what: string, properties: object, response: RegExp, warnings: number][] = [
  ["its size limit", { status: 413 }, /resource_exhausted.*host's body size limit: Reason/, 0],
  ["its size limit, as a statusCode", { statusCode: 413 }, /resource_exhausted/, 0],
  ["a disconnect", { code: "ECONNRESET" }, /^499 $/, 0],
  ["another reason", {}, /^500 (?!.*Reason).*server's log/, 1],
];

for (const [what, properties, expected, warnings] of failures) {
  test(`a request body that the host fails for ${what} is reported as such`, async (t) => {
    const { mock } = t.mock.method(process, "emitWarning", () => undefined);
    const rpc = httpHandler(createShop(t));
    for (const length of ["100", "1000000"]) {
      const body = new ReadableStream({ start: (out) => out.error(Object.assign(new Error("Reason"), properties)) });
      const headers = { "content-type": "application/json", "content-length": length };
      const request = new Request("http://shop.test/shop.Shop/echo", { method: "POST", headers, body, duplex: "half" });
      assert.match(await summary(rpc.fetch(request)), expected);
    }
    assert.equal(mock.callCount(), warnings);
  });
}
