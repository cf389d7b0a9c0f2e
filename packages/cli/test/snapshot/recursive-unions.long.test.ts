// An unbounded search for the closest case of these unions takes exponential time, or overflows the stack.
import assert from "node:assert/strict";
import { test } from "node:test";
import { string, unary } from "pipit";
import * as z from "zod";
import { failsCheck, isBreaking } from "../../src/snapshot/finding.ts";
import { findingsOf } from "./findings-of.ts";

const text = z.string();
const reply = (type: z.ZodType) => unary(string, type);
const caught = (...names: string[]) => z.enum(["other", ...names]).catch("other");

/** A union without tags, each of whose cases has a list of the other cases. */
function tree(size: number, fieldsOf: (i: number, children: z.ZodType) => z.ZodRawShape): z.ZodType {
  const others = (i: number) => z.array(z.lazy(() => z.union(nodes.filter((_, j) => j !== i))));
  const nodes: z.ZodType[] = Array.from({ length: size }, (_, i) => z.object(fieldsOf(i, others(i))));
  return z.union(nodes);
}

const trees: Readonly<Record<string, (leaf: z.ZodType) => z.ZodType>> = {
  "with caught children": (leaf) => tree(6, (i, list) => ({ leaf, [`k${i}`]: text, list: list.catch([]) })),
  "of many cases behind one catch": (leaf) => tree(40, (i, list) => ({ leaf, [`k${i}`]: text, list })).catch(null),
  "whose cases all overlap": (leaf) => tree(6, (_, list) => ({ leaf, list })),
};

for (const [name, union] of Object.entries(trees)) {
  test(`a new field beside a recursive union ${name} passes the check`, () => {
    const old = z.object({ a: union(text) });
    assert.deepEqual(findingsOf(reply(old), reply(old.extend({ b: text.optional() }))).filter(failsCheck), []);
  });

  test(`a changed recursive union ${name} is a risk, and hides no break`, () => {
    const old = reply(z.object({ a: union(caught("a")), b: text }));
    const now = reply(z.object({ a: union(caught("a", "b")), b: z.int() }));
    const found = findingsOf(old, now);
    assert.deepEqual(
      found.filter(isBreaking).map(({ path }) => path),
      ["S/m reply.b"],
    );
    assert.match(found.find(({ path }) => path === "S/m reply")?.risk ?? "", /too many combinations/);
  });
}
