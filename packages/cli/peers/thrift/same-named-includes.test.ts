// The parser refuses two includes of one name exactly where Thrift's compiler does not encode by the first.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { sameNamedIncludes } from "../../../thrift/test/same-named-includes.ts";
import { describeByThrift } from "./compiler.ts";

const folder = mkdtempSync(join(tmpdir(), "pipit-thrift-"));
after(() => rmSync(folder, { recursive: true }));

/** Writes the `shared.thrift` of a Java package, and returns its structs, enums, typedefs and services. */
function declare(name: string, text: string): unknown {
  mkdirSync(join(folder, name), { recursive: true });
  writeFileSync(join(folder, name, "shared.thrift"), `namespace java ${name}\n${text}`);
  return { ...(describeByThrift(join(folder, name), "shared.thrift") as object), namespaces: undefined };
}

/** Returns the Java class of `Main`, which names the package of each type. Undefined if the compiler refuses the file. */
function javaOf(main: string, packages: readonly string[]): string | undefined {
  const path = join(folder, "main.thrift");
  writeFileSync(path, [...packages.map((name) => `include "${name}/shared.thrift"`), main].join("\n"));
  const args = ["--gen", "java:generated_annotations=suppress", "-out", folder, path];
  const { status } = spawnSync(process.env["THRIFT"] as string, args, { timeout: 20_000 });
  return status === 0 ? readFileSync(join(folder, "Main.java"), "utf8") : undefined;
}

for (const [what, a, b, main, isRefused] of sameNamedIncludes) {
  test(`with ${what}, Thrift's compiler ${isRefused ? "takes the last include, or fails" : "has no other encoding"}`, () => {
    const filesDiffer = !isDeepStrictEqual(declare("a", a), declare("b", b));
    const both = javaOf(main, ["a", "b"]);
    const takesLast = both !== undefined && both === javaOf(main, ["b"]) && both !== javaOf(main, ["a"]);
    assert.equal(filesDiffer && (takesLast || both === undefined), isRefused);
  });
}
