// Builds the packages, and checks each as it would be published. The dry run is offline, so it contacts no registry.
import { join } from "node:path";
import { report } from "../support/consumer.ts";
import { readManifest } from "../../../scripts/support/manifest.ts";
import { publicPackages, root } from "../../../tooling/repository.ts";
import { run } from "../../../tooling/run.ts";

const { version } = readManifest(root);
if (await report("build", run("npm", ["run", "build"]))) {
  for (const { name, folder } of publicPackages()) {
    const result = await run("npm", ["publish", "--dry-run", "--offline", "--loglevel=notice"], {
      cwd: join(root, folder),
    });
    const isComplete = [`+ ${name}@${version}\n`, " dist/", " README.md"].every((part) => result.output.includes(part));
    await report(`npm publish --dry-run: ${name}@${version}`, { ...result, ok: result.ok && isComplete });
  }
  await report("publint and attw", run("turbo", ["run", "surface", "--output-logs=errors-only"]));
}
