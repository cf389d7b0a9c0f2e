// In its own process, because propagators are global.
import assert from "node:assert/strict";
import { test } from "node:test";
import { createContextKey, propagation, type TextMapPropagator } from "@opentelemetry/api";
import { type Context, Metadata } from "@pipit/core";
import { extract } from "../src/trace-context.ts";

test("a propagator that reads a header which it never writes gets the metadata", () => {
  const key = createContextKey("legacy");
  const propagator: TextMapPropagator = {
    fields: () => ["traceparent"],
    inject: () => undefined,
    extract: (scope, carrier, getter) => scope.setValue(key, getter.get(carrier, "X-Legacy-Trace")),
  };
  propagation.setGlobalPropagator(propagator);
  const call = { traceparent: undefined, metadata: new Metadata({ "x-legacy-trace": "7" }) };
  assert.equal(extract(call as unknown as Context).getValue(key), "7");
});
