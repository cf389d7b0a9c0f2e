import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { filesUnder, root } from "../../tooling/repository.ts";

const maxWaivers = 2;

/** Tests, their helpers and generated files. */
const notAProgram = /\/(test|peers|bench|dist|generated|\.next)\/|[.-](tests?|spec)\.ts$/;

test("the examples and apps set the option strict only for a few waivers, each with its reason", () => {
  const files = ["examples", "apps", "libs"]
    .flatMap((folder) => filesUnder(folder))
    .filter((path) => /\.[jt]sx?$/.test(path) && !notAProgram.test(path));
  assert.ok(files.includes("examples/hello-world/server.ts"));
  const faults = files.flatMap((path) =>
    faultsOf(readFileSync(join(root, path), "utf8")).map((fault) => `${path}: ${fault}`),
  );
  assert.deepEqual(faults, []);
});

test("the check finds strict: true, a missing reason and a third waiver", () => {
  for (const [source, count] of [
    ["createServer({ id })", 0],
    ['createServer({\n  // tls: a proxy encrypts.\n  strict: { except: ["tls"] },\n})', 0],
    ["createServer({ id, strict: true })", 1],
    ["createServer({ strict: false })", 1],
    ["new PipitStrategy(options, { strict: true })", 1],
    ['createServer({\n  // tls: a proxy encrypts.\n  strict: { except: ["tls", "schemas"] },\n})', 1],
    ['createServer({\n  // a: x\n  // b: y\n  // c: z\n  strict: { except: ["a", "b", "c"] },\n})', 1],
  ] as const) {
    assert.equal(faultsOf(source).length, count, source);
  }
});

function faultsOf(source: string): string[] {
  const options = source.matchAll(/((?:\/\/.*\n\s*)*)\bstrict:(?: \{ except: \[(.*?)\] \})?/g);
  return Array.from(options).flatMap(([, comments = "", except]) => {
    if (except === undefined) return ["the rules apply by default: set strict only to waive one"];
    const rules = except.match(/[\w-]+/g) ?? [];
    if (rules.length > maxWaivers) return [`a server has more than ${maxWaivers} waivers`];
    return rules
      .filter((rule) => !comments.includes(`// ${rule}: `))
      .map((rule) => `the waiver needs a comment above it: // ${rule}: its reason`);
  });
}
