// Runs the test files in its arguments with the validators in `VALIDATORS`.
import { registerHooks } from "node:module";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { resolve } from "./resolve-hook.ts";

registerHooks({ resolve });
await import(new URL("../../../../../scripts/support/compile-early.mjs", import.meta.url).href);
for (const file of process.argv.slice(2)) {
  await import(pathToFileURL(file).href).catch((error: unknown) => {
    test(`${file} loads`, () => Promise.reject(error));
  });
}
