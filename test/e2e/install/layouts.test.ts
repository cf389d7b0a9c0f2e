// Runs the installed command in every project layout, on each supported Node and with an old tsx. `ONLY=PATTERN` selects
// checks by their name. The stage `packed` runs only the main layouts.
import { join } from "node:path";
import { run } from "../../../tooling/run.ts";
import { checkLayouts } from "../support/check-layouts.ts";
import { emptyProject, packedTarball, report, temporaryFolder } from "../support/consumer.ts";

const oldTsx = "4.19.4";

const only = new RegExp(process.env["ONLY"] ?? "");
const folder = temporaryFolder();
const project = emptyProject(join(folder, "installed"));
const install = ["install", "--offline", "--no-audit", await packedTarball()];
if (await report("pipit: install", run("npm", install, { cwd: project }))) {
  for (const node of ["20", "22", "24", "26"]) await checkLayouts(project, { node, isFull: true, only });
  // On later versions of Node, the old tsx itself fails for some layouts.
  await checkLayouts(project, { node: "20", tsx: oldTsx, only });
}
