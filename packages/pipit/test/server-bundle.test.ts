import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

/** The files of `databaseReplyStore` and `stepKey` that contribute code to a bundle of these exports. */
async function optionalFilesIn(names: string): Promise<string[]> {
  const { metafile } = await build({
    stdin: { contents: `export { ${names} } from "pipit";`, resolveDir: fileURLToPath(new URL(".", import.meta.url)) },
    bundle: true,
    platform: "node",
    format: "esm",
    conditions: ["pipit-source"],
    write: false,
    metafile: true,
  });
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.entries(output.inputs));
  const paths = inputs.filter(([, { bytesInOutput }]) => bytesInOutput > 0).map(([path]) => path);
  return paths.flatMap((path) => /(?<=reply-stores\/src\/).*|step-key\.ts/.exec(path) ?? []);
}

test("a server bundles databaseReplyStore and stepKey only if it uses them", async () => {
  assert.deepEqual(await optionalFilesIn("createServer, memoryReplyStore"), []);
  assert.deepEqual(await optionalFilesIn("createServer, stepKey"), ["step-key.ts"]);
  assert.ok((await optionalFilesIn("createServer, databaseReplyStore")).includes("database/self-test.ts"));
});
