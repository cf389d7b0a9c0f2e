import assert from "node:assert/strict";
import { test } from "node:test";
import { type CachedAnswer, type DnsOutcome, nothingCached, updateCachedAnswer } from "./dns-cached-answer.ts";

const outcomes: Record<string, DnsOutcome<string>> = {
  A: { type: "answer", records: ["a"], ttlMs: 1 },
  B: { type: "answer", records: ["b"], ttlMs: 1 },
  n: { type: "negative" },
  f: { type: "failure", error: new Error("SERVFAIL") },
};

test("known DNS records stay after failures, and are dropped after three negative answers in a row", () => {
  const table: [steps: string, records: string[] | undefined][] = [
    ["", undefined],
    ["f", undefined],
    ["ffff", undefined],
    ["n", []],
    ["fn", []],
    ["A", ["a"]],
    ["AB", ["b"]],
    ["Affffffffff", ["a"]],
    ["An", ["a"]],
    ["Ann", ["a"]],
    ["Annn", []],
    ["Annnn", []],
    ["AnnAnn", ["a"]],
    ["AnnB", ["b"]],
    ["Anfnfn", []],
    ["Annff", ["a"]],
    ["AnnnB", ["b"]],
    ["nA", ["a"]],
  ];
  for (const [steps, records] of table) {
    let cell: CachedAnswer<string> = nothingCached;
    for (const step of steps) cell = updateCachedAnswer(cell, outcomes[step] as DnsOutcome<string>);
    assert.deepEqual(cell.records, records, steps);
  }
});
