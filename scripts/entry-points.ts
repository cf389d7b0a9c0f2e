// `npm run entry-points` rewrites the manifests and the subpaths of `pipit` after a package's entry points change.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { derivedFiles } from "./support/entry-points.ts";
import { root } from "../tooling/repository.ts";

for (const [path, text] of derivedFiles()) {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}
