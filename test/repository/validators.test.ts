// A release of Zod, Valibot, ArkType or Effect can break only the folders that read their internals.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { transformSync } from "esbuild";
import { filesUnder, publicPackages, root } from "../../tooling/repository.ts";

/** The codec has what `checked` needs. See "Validation" in docs/spec/architecture.md. */
const folders = ["packages/codec/src/validators/libraries/", "packages/core/src/validators/"];

/** A quoted text, or a word of code. */
const tokens = /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`|\.?[\w$]+/gs;
const libraryName = /^(?:.*(?:zod|valibot|arktype).*|effect)$/i;
/** The members that lead to a library's own records. */
const internalName = /^(?:_zod|_def|_parse\w*|~run|\.definition)$/;
const publicName = /^\.?registerZod$/;

/** The words of a module's code that name a library or its internals. Types, comments and messages may name them. */
function libraryWordsIn(source: string): string[] {
  // Most files need no compiler.
  if (!/zod|valibot|arktype|"effect"|_def|_parse|~run|\.definition/i.test(source)) return [];
  const { code } = transformSync(source, { loader: "ts", minifyWhitespace: true, legalComments: "none" });
  const words = (code.match(tokens) ?? []).filter((token) => !/\s|\.ts"$/.test(token));
  return words.filter((token) => {
    const word = token.replaceAll(/^["'`.]|["'`]$/g, "");
    if (publicName.test(token)) return false;
    return internalName.test(token) || internalName.test(word) || (token !== "effect" && libraryName.test(word));
  });
}

test("only the folders of validators name a library or its internals", () => {
  const found = publicPackages()
    .flatMap(({ folder }) => filesUnder(`${folder}/src`))
    .filter((path) => /(?<!\.test|\.d|\/internal)\.ts$/.test(path) && !folders.some((one) => path.startsWith(one)))
    .flatMap((path) => libraryWordsIn(readFileSync(join(root, path), "utf8")).map((word) => `${path}: ${word}`));
  assert.deepEqual([...new Set(found)], []);
});

test("the search finds code that knows a library, and passes over comments and messages", () => {
  for (const code of [
    "a._zod",
    "const { _def } = a",
    '"~run" in a',
    'vendor === "effect"',
    "isZod(a)",
    "part.definition",
  ])
    assert.equal(libraryWordsIn(code).length, 1, code);
  assert.deepEqual(libraryWordsIn('/* _zod */ fail("Use Zod 4", `Not ${a} of Valibot`); registerZod(z) // Zod'), []);
});
