// `npm run contents` writes the README's table of contents from `site/sidebar.ts`.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { readmeWithContents } from "../site/readme-contents.ts";
import { root } from "../tooling/repository.ts";

writeFileSync(join(root, "README.md"), readmeWithContents());
