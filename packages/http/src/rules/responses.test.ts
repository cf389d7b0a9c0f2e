import assert from "node:assert/strict";
import { test } from "node:test";
import { explanationOf, mayQuoteBody } from "./responses.ts";

const explain = (body: string): string => explanationOf(503, new TextEncoder().encode(body));

test("only a text/plain body may explain an outage", () => {
  const mayExplain = (...fields: string[]): boolean => mayQuoteBody({ status: 503, fields });
  assert.equal(mayExplain("content-type", "text/plain; charset=utf-8"), true);
  for (const type of ["text/html", "text/html; charset=utf-8", "application/xml"]) {
    assert.equal(mayExplain("content-type", type), false, type);
  }
  assert.equal(mayExplain(), false);
});

test("markup is not quoted as a proxy's explanation, even if it is one short line", () => {
  for (const body of ["<html><body>Bad gateway</body></html>", "\n <!DOCTYPE html><h1>503</h1>\n", "<Error/>"]) {
    assert.equal(explain(body), "", body);
  }
  assert.equal(explain("healthy upstreams < 1\n"), ": healthy upstreams < 1");
});
