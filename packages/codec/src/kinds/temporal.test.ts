/// <reference lib="esnext.temporal" />
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type CompiledModule,
  compileToSource,
  implicit,
  optional,
  precompiled,
  struct,
  temporal,
  timestamp,
  u8,
} from "../index.ts";

const Day = temporal(Temporal.PlainDate);
const day = Temporal.PlainDate.from("2030-01-31");

test("is accepts a Temporal value only where decoding returns its class", () => {
  assert.ok(struct({ day: Day }).is({ day }));
  assert.ok(!Day.is("2030-01-31"));
  assert.ok(!Day.is(day.toPlainDateTime()));
  assert.ok(!timestamp.is(Temporal.Instant.fromEpochMilliseconds(0)));
});

test("implicit refuses a Temporal class, which has no zero value", () => {
  assert.throws(() => implicit(Day), /got Temporal\.PlainDate: use optional/);
});

test("a precompiled module decodes a Temporal value without a second pass by the interpreter", async () => {
  let serial = 0;
  const Visit = struct({ day: Day, serial: optional(u8, { default: () => ++serial }) });
  const module = (await import(`data:text/javascript,${encodeURIComponent(compileToSource(Visit))}`)) as CompiledModule;
  const visit = precompiled(Visit, module).decode(Visit.encode({ day }));
  assert.ok(visit.day.equals(day));
  assert.equal(visit.serial, 1);
});
