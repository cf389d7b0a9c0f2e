import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

/** Whether a bundle of this module has `codecFromSchema`, which needs the encoders of all types. */
async function hasCodecFromSchema(contents: string): Promise<boolean> {
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: fileURLToPath(new URL(".", import.meta.url)) },
    bundle: true,
    format: "esm",
    conditions: ["pipit-source"],
    write: false,
  });
  return outputFiles.some(({ text }) => text.includes("function codecFromSchema("));
}

test("a page's WebSocket client lacks the code with which a server checks its client's schemas", async () => {
  const page = `
    export { createClient, service, string, struct, unary } from "pipit";
    export { webSocket } from "pipit/http/client";`;
  assert.equal(await hasCodecFromSchema(page), false);
  assert.equal(await hasCodecFromSchema(`${page} export { codecFromSchema } from "pipit";`), true);
});
