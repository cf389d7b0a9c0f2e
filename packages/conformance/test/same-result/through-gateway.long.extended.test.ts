// A call through `forward` differs from a direct one only as its two protocols do, and as gateway/differences.ts allows.
import assert from "node:assert/strict";
import { test } from "node:test";
import { gatewayRows } from "./allowed-differences.ts";
import { forwardingRoutes, native, routes } from "./routes.ts";
import { compareRoutes } from "./suite.ts";

const samplePercent = 5;

const usedRows = compareRoutes(forwardingRoutes, samplePercent);

test("each route is before a gateway, and each client that forward takes is behind one", () => {
  const all = [native, ...routes];
  const forwardable = all.filter(({ client }) => typeof client !== "string" || client === "fetch");
  assert.deepEqual(new Set(forwardingRoutes.map(({ name }) => name)), new Set(all.map(({ name }) => name)));
  assert.deepEqual(new Set(forwardingRoutes.map(({ back }) => back)), new Set(forwardable));
});

test("every difference of a gateway still occurs", () => {
  assert.deepEqual(
    gatewayRows.filter((row) => !usedRows.has(row)),
    [],
  );
});
