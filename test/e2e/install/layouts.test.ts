// Runs the installed command in every project layout. `ONLY=PATTERN` selects checks by their name.
// The stage `packed` runs only the main layouts.
import { join } from "node:path";
import { run } from "../../../tooling/run.ts";
import { checkLayouts } from "../support/check-layouts.ts";
import { emptyProject, packedTarball, report, temporaryFolder } from "../support/consumer.ts";

const only = new RegExp(process.env["ONLY"] ?? "");
const folder = temporaryFolder();
const project = emptyProject(join(folder, "installed"));
const install = ["install", "--offline", "--no-audit", await packedTarball()];
if (await report("pipit: install", run("npm", install, { cwd: project }))) {
  await checkLayouts(project, { isFull: true, only });
}
