import assert from "node:assert/strict";
import { test } from "node:test";
import { allowedDifferences } from "./allowed-differences.ts";
import { routes } from "./routes.ts";
import { compareRoutes } from "./suite.ts";

const usedRows = compareRoutes(routes, 100);

test("every allowed difference still occurs", () => {
  assert.deepEqual(
    allowedDifferences.filter((row) => !usedRows.has(row)),
    [],
  );
});
