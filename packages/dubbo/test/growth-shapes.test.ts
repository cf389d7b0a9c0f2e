// The fuzz target `hessian-growth` finds nothing if its messages are rejected early, or lack a class.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { captureWarnings } from "../../../tooling/warnings.ts";
import { family } from "../fuzz/hessian-growth.ts";
import { handle, timeClasses } from "../src/hessian/java-time.ts";

/** Classes that the sources name, but Java does not send for conversion. */
const notSent = new Set(["java.util.Locale", "java.util.LinkedHashSet", "java.util.LinkedHashMap"]);

/** The class names, or their ends, in the string literals of the converters. */
function convertedClasses(): string[] {
  const sources = ["hessian/java-classes", "hessian/guava", "calls/exceptions"].map((name) =>
    readFileSync(new URL(`../src/${name}.ts`, import.meta.url), "utf8"),
  );
  const literals = sources.join("").matchAll(/"((?:java|org|com)\.[\w.$]+\w)"|`\$\{lite\}(\w+)`|case "([\w$]+)"/g);
  const names = Array.from(literals, (match) => (match[1] ?? match[2] ?? match[3]) as string);
  return [...names.filter((name) => !notSent.has(name)), ...Object.keys(timeClasses).map(handle)];
}

test("most messages of the growth fuzzer decode, and these have every Java class that is converted", async () => {
  await using _ = await captureWarnings(/arrived without/);
  const missing = new Set(convertedClasses());
  assert.ok(missing.size > 40);
  const seeds = 600;
  let decoded = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const { build, isRefusal } = family(seed);
    const { decode, body } = build(12);
    try {
      decode();
    } catch (error) {
      if (!isRefusal(error)) throw error;
      continue;
    }
    decoded++;
    const text = Buffer.from(body).toString("latin1");
    for (const name of missing) if (text.includes(name)) missing.delete(name);
  }
  assert.ok(decoded > 0.8 * seeds, `${decoded} of ${seeds} decoded`);
  assert.deepEqual([...missing], []);
});
