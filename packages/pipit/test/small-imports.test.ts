// A package is published as few files, so `sideEffects: false` cannot drop its modules one by one. A statement that a
// bundler cannot prove to be pure then stays in every bundle, with all that it refers to.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { build, type Plugin } from "esbuild";
import { rolldown } from "rolldown";

const joinedFiles = new Map<string, Promise<string>>();

/** Joins an entry point's modules into one file, as scripts/build.ts does. */
async function join(input: string): Promise<string> {
  await using bundle = await rolldown({
    input,
    external: /^(@|#|node:)/,
    platform: "node",
    transform: { target: "node26" },
  });
  return (await bundle.generate()).output[0].code;
}

const asPublished: Plugin = {
  name: "as-published",
  setup(bundler) {
    bundler.onLoad({ filter: /(core|registry|server).src.(admin.)?index\.ts$/ }, async ({ path }) => {
      if (!joinedFiles.has(path)) joinedFiles.set(path, join(path));
      return { contents: (await joinedFiles.get(path)) as string, loader: "js" };
    });
  },
};

/** Bundles one export. */
function bundleOf(name: string, from: string, minify: boolean) {
  return build({
    stdin: { contents: `export { ${name} } from "${from}";`, resolveDir: fileURLToPath(new URL(".", import.meta.url)) },
    bundle: true,
    minify,
    platform: "node",
    format: "esm",
    conditions: ["pipit-source"],
    plugins: [asPublished],
    write: false,
    metafile: true,
  });
}

/** The minified bytes that `@pipit/server` contributes to a bundle of one export. */
async function serverBytesOf(name: string, from = "pipit"): Promise<number> {
  const { metafile } = await bundleOf(name, from, true);
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.entries(output.inputs));
  const ofServer = inputs.filter(([path]) => path.includes("server/src/"));
  return ofServer.reduce((sum, [, { bytesInOutput }]) => sum + bytesInOutput, 0);
}

test("a contract or helper of the server's package is bundled without the server", async () => {
  const maxBytes = 10_000;
  assert.ok((await serverBytesOf("createServer")) > maxBytes);
  for (const [name, from] of [["Health"], ["Reflection"], ["stepKey"], ["Admin", "pipit/server/admin"]] as const) {
    const bytes = await serverBytesOf(name, from);
    assert.ok(bytes > 0 && bytes < maxBytes, `${name} bundles ${bytes} bytes of the server`);
  }
});

test("a registry is bundled without the code that defines methods", async () => {
  const definesMethods = async (name: string, from: string): Promise<boolean | undefined> =>
    (await bundleOf(name, from, false)).outputFiles[0]?.text.includes("function methodOf");
  assert.equal(await definesMethods("unary", "pipit"), true);
  assert.equal(await definesMethods("staticRegistry", "pipit/registry"), false);
});
