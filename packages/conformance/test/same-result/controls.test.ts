// The comparison would also pass if no message arrived, or if the wiretap saw nothing. These tests rule that out.
import assert from "node:assert/strict";
import { test } from "node:test";
import { allowedDifferences, allows } from "./allowed-differences.ts";
import { canCarry } from "./cases.ts";
import { exportedContracts, places } from "./contracts.ts";
import { deploy } from "./deployment.ts";
import { fieldTypes, messageOf, typeNames } from "./field-types.ts";
import { play } from "./play.ts";
import { native, routes } from "./routes.ts";
import { valuesOf } from "./values.ts";

const secret = "secret-password-hash";
const values = valuesOf(1, secret);

test("over the native protocol, a valid value of each type arrives in each place", async (t) => {
  for (const contracts of Object.values(exportedContracts(fieldTypes))) {
    const deployment = await deploy(native, contracts);
    t.after(() => deployment.close());
    for (const type of typeNames) {
      const [value] = fieldTypes[type].likely;
      const message = messageOf(type, values[value]);
      for (const place of places) {
        const one = { place, type, value, message };
        if (!canCarry(native, contracts, one)) continue;
        const expected = type === "user" ? { v: { name: "Ada" } } : message;
        const outcome = await play(deployment, one);
        assert.deepEqual([outcome.arrived, outcome.value], [true, expected], `${type} in ${place}`);
      }
    }
  }
});

test("the wiretap finds a secret that a schema declares, in each place of each route", async (t) => {
  const contracts = exportedContracts({ table: fieldTypes.table }).zod;
  // The local client has no socket. It shares its server's code with fetch.
  for (const route of [native, ...routes].filter(({ client }) => client !== "local")) {
    const deployment = await deploy(route, contracts);
    t.after(() => deployment.close());
    for (const place of places) {
      const one = { place, type: "table", value: "row", message: { v: values.row }, secret } as const;
      const isRequest = place === "request" || place === "requestItem";
      // A WebSocket masks what its client sends.
      if (!canCarry(route, contracts, one) || (isRequest && route.name === "WebSocket")) continue;
      const { secretInRequest, secretInReply } = await play(deployment, one);
      assert.ok(isRequest ? secretInRequest : secretInReply, `${place} over ${route.name}`);
    }
  }
});

test("no route may turn an undefined property into null, which would clear a field", () => {
  const arrivals = [
    ["nullish", "undefined", null],
    ["optional", "undefined", null],
    ["table", "recordWithUndefined", { a: "1", b: null }],
    ["user", "rowWithUndefined", { name: "Ada", note: null }],
  ] as const;
  for (const route of routes) {
    for (const [type, value, v] of arrivals) {
      const one = { place: "request", type, value, message: { v: values[value] } } as const;
      const outcome = { arrived: true, value: { v }, runs: 1, secretInRequest: false, secretInReply: false };
      const difference = { route, kind: "zod", case: one, effect: "changed", outcome } as const;
      assert.ok(!allowedDifferences.some((row) => allows(row, difference)), `${type} over ${route.name}`);
    }
  }
});
