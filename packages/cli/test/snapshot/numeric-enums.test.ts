import assert from "node:assert/strict";
import { test } from "node:test";
import type { Method } from "@pipit/core";
import { string, unary } from "pipit";
import * as z from "zod";
import { judgeMethod } from "../../src/snapshot/compare-snapshots.ts";
import { failsCheck, isBreaking } from "../../src/snapshot/finding.ts";
import { formatSnapshot, parseSnapshot, type Snapshot } from "../../src/snapshot/snapshot.ts";
import { staleParts } from "../../src/snapshot/stale-parts.ts";
import { findingsOf, snapshotOf } from "./findings-of.ts";

/** The schema of `enum { …names }`, whose object TypeScript fills in both directions. */
function enumOf(...names: string[]): z.ZodEnum {
  const numbers = Object.fromEntries(names.map((name, number) => [name, number]));
  return z.enum({ ...Object.fromEntries(names.entries()), ...numbers });
}

const [state, swapped] = [enumOf("Open", "Paid"), enumOf("Paid", "Open")];
const request = (type: z.ZodType): Method => unary(z.object({ state: type }), string);
const fileOf = (type: z.ZodType) => JSON.parse(formatSnapshot(snapshotOf(request(type)))) as Record<string, unknown>;
const parsed = (file: object): Snapshot => parseSnapshot(Buffer.from(JSON.stringify(file)), "api.json");
const stalePaths = (stored: Snapshot, type: z.ZodType): string[] =>
  staleParts(stored.methods, snapshotOf(request(type)).methods).map(({ path }) => path);

/** The members for which a change is a risk. It must have no break. */
function renumbered(old: Method, now: Method): string[] {
  const findings = findingsOf(old, now);
  assert.deepEqual(findings.filter(isBreaking), []);
  return findings
    .filter(failsCheck)
    .map(({ text }) => /the number of "(\w+)" changed/.exec(text)?.[1] ?? text)
    .sort();
}

test("a moved member of a numeric enum fails the check, wherever the enum is", () => {
  const places: readonly ((type: z.ZodEnum) => Method)[] = [
    request,
    (type) => unary(string, type),
    (type) => unary(string, string, { errors: { refused: z.object({ type }) } }),
    (type) => request(z.array(type.nullable()).optional()),
    (type) => request(type.default(0).describe("A state")),
    (type) => request(type.catch(0)),
    (type) => request(type.refine(Number.isInteger)),
    (type) => request(z.lazy(() => type)),
    (type) => request(z.union([z.string(), type])),
    (type) => request(z.record(type, z.string())),
    (type) => request(type.meta({ id: "State" }).describe("A state")),
    (type) => request(z.object({ type }).and(z.object({ id: z.string() }))),
  ];
  for (const place of places)
    assert.deepEqual(renumbered(place(state), place(swapped)), ["Open", "Paid"], String(place));
});

test("a numeric enum may gain members and aliases, if the others keep their numbers", () => {
  const harmless = [
    enumOf("Open", "Paid", "Sent"),
    enumOf("Open", "Paid", "toString"),
    z.enum({ Paid: 1, Open: 0, Done: 1 }),
  ];
  for (const now of harmless) assert.deepEqual(renumbered(request(state), request(now)), []);
  assert.deepEqual(renumbered(request(state), request(enumOf("Open", "Held", "Paid"))), ["Paid"]);
});

test("a number of a numeric enum must not get another name", () => {
  for (const place of [request, (type: z.ZodType): Method => unary(string, type)]) {
    assert.match(renumbered(place(state), place(enumOf("Open", "Refunded"))).join(), /^the number 1 has another name/);
  }
});

test("the enum of another case of a union neither hides nor causes a finding", () => {
  const cases = (...types: z.ZodEnum[]): Method =>
    request(z.union(types.map((type, i) => z.object({ tag: z.literal(`case${i}`), type }))));
  assert.deepEqual(renumbered(cases(state, swapped), cases(swapped, swapped)), ["Open", "Paid"]);
  assert.deepEqual(renumbered(cases(state, state), cases(state, swapped)), ["Open", "Paid"]);
  assert.deepEqual(renumbered(cases(state, state), cases(state, state, swapped)), []);
});

test("a file has the names of numeric enums in a table beside its methods", () => {
  const file = fileOf(state);
  assert.deepEqual(file["numericEnums"], { "S/m request": { "$.state": [{ Open: 0, Paid: 1 }] } });
  assert.deepEqual(file["methods"], fileOf(z.literal([0, 1]))["methods"]);
  assert.deepEqual(parsed(file), snapshotOf(request(state)));
  assert.deepEqual(Object.keys(fileOf(z.enum(["open"]))), ["pipitSnapshot", "accepted", "methods"]);
  assert.throws(() => parsed({ ...file, numericEnums: { "S/m request": { $: [null] } } }), /damaged: "numericEnums"/);
});

test("other names make a snapshot stale, but a description does not", () => {
  assert.deepEqual(stalePaths(parsed(fileOf(state)), swapped), ["S/m request.state"]);
  const named = state.meta({ id: "State" });
  assert.deepEqual(stalePaths(parsed(fileOf(named)), named.describe("A state")), []);
});

test("a snapshot without the table, as release 1.8 wrote it, is not stale, and has no findings", () => {
  const earlier = parsed({ ...fileOf(state), numericEnums: undefined });
  assert.deepEqual(stalePaths(earlier, state), []);
  assert.deepEqual(judgeMethod("S/m", earlier, snapshotOf(request(state))), []);
});

test("an enum is compared at each use of a schema with an id", () => {
  const order = (type: z.ZodEnum, id: string) => z.object({ type }).meta({ id });
  const [Old, New] = [order(state, "Order"), order(swapped, "NewOrder")];
  const old = request(z.object({ a: Old, b: Old }));
  assert.deepEqual(renumbered(old, request(z.object({ a: Old, b: New }))), ["Open", "Paid"]);
  assert.deepEqual(renumbered(old, request(z.object({ b: New, a: New }))), ["Open", "Paid"]);
  assert.deepEqual(renumbered(old, request(z.object({ b: Old, a: Old }))), []);
});
