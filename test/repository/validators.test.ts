// A release of Zod, Valibot, ArkType or Effect can break only the folders that read their internals.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { transformSync } from "esbuild";
import { filesUnder, publicPackages, root } from "../../tooling/repository.ts";

/** See "Validation" in docs/spec/architecture.md. The monitors replace the methods with which a schema runs. */
const privateReaders = [
  "packages/codec/src/validators/libraries/",
  ...["running-parts", "kept-copies", "wrap-part"].map((name) => `packages/core/src/validators/watch/${name}.ts`),
];
/** These may also name a library, and read the options in a definition. */
const libraryUsers = [...privateReaders, "packages/core/src/validators/"];

/** A quoted text, or a word of code. */
const tokens = /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`|\.?[\w$]+/gs;
const libraryName = /^(?:.*(?:zod|valibot|arktype).*|effect)$/i;
/** The private properties that lead to a library's own records. */
const privateName = /^(?:_zod|_def|_parse\w*|_cached|_getCached|~run|~defaultFn|\$Zod\w+)$/;
const publicName = /^\.?registerZod$/;

const bare = (token: string): string => token.replaceAll(/^["'`.]|["'`]$/g, "");

/** The words of a module's code that name a library or its internals. Types, comments and messages may name them. */
function libraryWordsIn(source: string): string[] {
  // Most files need no compiler.
  if (!/zod|valibot|arktype|"effect"|_def|_parse|_cached|_getCached|~run|~defaultFn|\.definition/i.test(source))
    return [];
  const { code } = transformSync(source, { loader: "ts", minifyWhitespace: true, legalComments: "none" });
  const words = (code.match(tokens) ?? []).filter((token) => !/\s|\.ts"$/.test(token));
  return words.filter((token) => {
    const word = bare(token);
    if (publicName.test(token)) return false;
    return token === ".definition" || privateName.test(word) || (token !== "effect" && libraryName.test(word));
  });
}

/** The words that `isWanted` among the {@link libraryWordsIn} each source file, except those under the `allowed` paths. */
function wordsOutside(allowed: readonly string[], isWanted: (word: string) => boolean): string[] {
  const found = publicPackages()
    .flatMap(({ folder }) => filesUnder(`${folder}/src`))
    .filter((path) => /(?<!\.test|\.d|\/internal)\.ts$/.test(path) && !allowed.some((one) => path.startsWith(one)))
    .flatMap((path) =>
      libraryWordsIn(readFileSync(join(root, path), "utf8"))
        .filter(isWanted)
        .map((word) => `${path}: ${word}`),
    );
  return [...new Set(found)];
}

test("only one folder, and the monitors of validation, read a library's private properties", () => {
  assert.deepEqual(
    wordsOutside(privateReaders, (word) => privateName.test(bare(word))),
    [],
  );
});

test("only the folders of validators name a library, or read a definition", () => {
  assert.deepEqual(
    wordsOutside(libraryUsers, () => true),
    [],
  );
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
