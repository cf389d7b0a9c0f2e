// Builds the packages, and checks each as it would be published. The dry run is offline, so it contacts no registry.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { type Message, publint } from "publint";
import { formatMessage } from "publint/utils";
import { report } from "../support/consumer.ts";
import { readManifest } from "../../../scripts/support/manifest.ts";
import { publicPackages, root } from "../../../tooling/repository.ts";
import { run } from "../../../tooling/run.ts";

/** The build marks the declarations of an ES module as CommonJS, so that TypeScript lets a program require it. */
function isIntended(message: Message): boolean {
  return (
    message.code === "EXPORTS_TYPES_INVALID_FORMAT" &&
    message.args.condition === "require" &&
    message.args.actualFormat === "CJS"
  );
}

const { version } = readManifest(root);
if (await report("build", run("npm", ["run", "build"]))) {
  for (const { name, folder } of publicPackages()) {
    const result = await run("npm", ["publish", "--dry-run", "--offline", "--loglevel=notice"], {
      cwd: join(root, folder),
    });
    const isComplete = [`+ ${name}@${version}\n`, " dist/", " README.md"].every((part) => result.output.includes(part));
    await report(`npm publish --dry-run: ${name}@${version}`, { ...result, ok: result.ok && isComplete });
    await test(`publint: ${name}`, async () => {
      const { messages, pkg } = await publint({ pkgDir: join(root, folder), level: "warning" });
      assert.deepEqual(
        messages.filter((message) => !isIntended(message)).map((message) => formatMessage(message, pkg)),
        [],
      );
    });
  }
  await report("attw", run("turbo", ["run", "surface", "--output-logs=errors-only"]));
}
