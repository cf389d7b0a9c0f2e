// Writes the package's `llms.txt`. `npm run build` runs this, and so do `npm pack` and an install from git.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { packageIndex } from "../site/llms-txt.ts";
import { root } from "../tooling/repository.ts";

writeFileSync(join(root, "llms.txt"), packageIndex());
