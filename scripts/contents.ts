// `npm run contents` writes the manual's index from `site/sidebar.ts`.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { contents, contentsPage } from "../site/contents.ts";
import { root } from "../tooling/repository.ts";

writeFileSync(join(root, contentsPage), contents());
