import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

/** The bytes that the files of `callLog` contribute to a bundle of this module. */
async function callLogBytesOf(contents: string): Promise<number> {
  const { metafile } = await build({
    stdin: { contents, resolveDir: fileURLToPath(new URL(".", import.meta.url)) },
    bundle: true,
    minifySyntax: true,
    platform: "node",
    format: "esm",
    conditions: ["pipit-source"],
    // A package is published as few files, so `sideEffects: false` cannot drop its modules one by one.
    ignoreAnnotations: true,
    write: false,
    metafile: true,
  });
  const inputs = Object.values(metafile.outputs).flatMap((output) => Object.entries(output.inputs));
  const ofCallLog = inputs.filter(([path]) => /core\/src\/observers\/.*call-log/.test(path));
  return ofCallLog.reduce((sum, [, { bytesInOutput }]) => sum + bytesInOutput, 0);
}

test("clients and servers contain no code of callLog, so a program that does not import it pays nothing", async () => {
  const program = `
    export { createClient, createServer, observeProcess } from "pipit";
    export { createFetchClient } from "pipit/http/client";`;
  assert.equal(await callLogBytesOf(program), 0);
  assert.ok((await callLogBytesOf(`${program} export { callLog } from "pipit";`)) > 0);
});
