import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { filesUnder, root } from "../../tooling/repository.ts";

const maxExceptions = 2;

/** Tests, their helpers and generated files. */
const notAProgram = /\/(test|peers|bench|dist|generated|\.next)\/|[.-](tests?|spec)\.ts$/;

/** Users copy this file, and give it their own options. So its callers are checked instead. */
const strategy = "examples/nestjs-grpc/src/pipit-strategy.ts";

test("every server of an example or an app is strict, with few exceptions and their reasons", () => {
  const files = ["examples", "apps", "libs"]
    .flatMap((folder) => filesUnder(folder))
    .filter((path) => /\.[jt]sx?$/.test(path) && !notAProgram.test(path) && path !== strategy);
  assert.ok(files.includes("examples/hello-world/server.ts"));
  const faults = files.flatMap((path) =>
    faultsOf(readFileSync(join(root, path), "utf8")).map((fault) => `${path}: ${fault}`),
  );
  assert.deepEqual(faults, []);
});

test("the check finds a server that is not strict, a missing reason and a third exception", () => {
  for (const [source, count] of [
    ["createServer({ strict: true, id })", 0],
    ['createServer({\n  // tls: a proxy encrypts.\n  strict: { except: ["tls"] },\n})', 0],
    ["createServer()", 1],
    ["createServer({ strict: false })", 1],
    ["new PipitStrategy(options)", 1],
    ['createServer({\n  // tls: a proxy encrypts.\n  strict: { except: ["tls", "schemas"] },\n})', 1],
    ['createServer({\n  // a: x\n  // b: y\n  // c: z\n  strict: { except: ["a", "b", "c"] },\n})', 1],
  ] as const) {
    assert.equal(faultsOf(source).length, count, source);
  }
});

function faultsOf(source: string): string[] {
  const calls = source.split(/\bcreateServer\(|\bnew PipitStrategy\(\w+,?/).slice(1);
  return calls.flatMap((options) => {
    const match = /^\s*\{((?:\s*\/\/.*\n)*)\s*strict: (?:true\b|\{ except: \[(.*?)\] \})/.exec(options);
    if (match === null) return ["a server's first option must be strict: true"];
    const [, comments = "", except = ""] = match;
    const rules = except.match(/[\w-]+/g) ?? [];
    if (rules.length > maxExceptions) return [`a server has more than ${maxExceptions} exceptions`];
    return rules
      .filter((rule) => !comments.includes(`// ${rule}: `))
      .map((rule) => `the exception needs a comment above it: // ${rule}: its reason`);
  });
}
