import assert from "node:assert/strict";
import { test } from "node:test";
import { type Codec, lazy, optional, service, string, struct, unary } from "pipit";
import * as z from "zod";
import { thriftFormat } from "../../../src/idl/thrift/thrift-format.ts";

const file = (argument = "query"): string => `struct Search { 1: optional string category, 2: optional string shop }
service Shop { string search(1: Search ${argument}) }`;
const text = optional(string);
const fields = { category: text, shop: text };
const Search = struct(fields);

function problemsOf(request: Codec<unknown>, old = file()): string {
  const module = { contracts: [service("Shop", { search: unary(request, string) })], names: new Map() };
  return thriftFormat.exportFile(module, "a.thrift", () => Buffer.from(old)).problems.join("\n");
}

test("a request that is the argument cannot gain a field of the argument's name, until the argument is renamed", () => {
  const Nested: Codec<unknown> = struct({ ...fields, query: optional(lazy(() => Nested)) });
  for (const request of [struct({ ...fields, query: text }), struct({ category: text, query: text }), Nested]) {
    assert.match(problemsOf(request), /^Shop\.search: the field query .* category.* would move into query\. Rename/);
    assert.equal(problemsOf(request, file("search")), "");
  }
});

test("a request that lists the only argument cannot rename it without an alias", () => {
  assert.match(problemsOf(struct({ filter: Search })), /^Shop\.search: without a field query, .* not reach filter/);
  assert.equal(problemsOf(struct({ filter: Search }, { aliases: { filter: ["query"] } })), "");
});

test("both forms of a request may grow", () => {
  const requests = [
    struct({ ...fields, page: text }),
    struct({ ...fields, previous: optional(Search) }),
    struct({ query: Search, page: text }),
    struct({ query: Search, shop: text }),
    struct({ query: struct({ ...fields, query: text }) }),
  ];
  for (const request of requests) assert.equal(problemsOf(request), "");
});

test("the check fails if the file lacks a field of a validator", () => {
  const mismatchesOf = (request: z.ZodType): readonly string[] => {
    const module = { contracts: [service("Shop", { search: unary(request, string) })], names: new Map() };
    return thriftFormat.mismatches(module, "a.thrift", () => Buffer.from(file()));
  };
  assert.deepEqual(mismatchesOf(z.object({ shop: z.string() })), []);
  assert.match(mismatchesOf(z.object({ page: z.int().optional() })).join(), /request\.page: Search has no field/);
});
