import assert from "node:assert/strict";
import { test } from "node:test";
import { protocols } from "../support/protocols.ts";
import { conditions, type Protocol, rowsOf, unsupported } from "./rows.ts";

for (const protocol of Object.keys(protocols) as Protocol[]) {
  const except = unsupported[protocol].join(" and ");
  test(`the rows of ${protocol} cover every pair of conditions${except && `, except for ${except}`}`, () => {
    const supported = conditions.filter((condition) => !unsupported[protocol].includes(condition));
    for (const [index, first] of supported.entries()) {
      for (const second of supported.slice(index + 1)) {
        const combinations = new Set(rowsOf(protocol).map((row) => `${row.includes(first)} ${row.includes(second)}`));
        assert.equal(combinations.size, 4, `${first} and ${second} occur only as: ${[...combinations].join(", ")}`);
      }
    }
    assert.equal(unsupported[protocol].includes("paused reader"), protocols[protocol].cannot.includes("streams"));
  });
}
