// `.ci/run layouts -- [--only PATTERN]` runs the installed command in every project layout, on each supported Node and
// with an old tsx. `.ci/run packed` runs only the main layouts.
import { join } from "node:path";
import { parseArgs } from "node:util";
import { packPipit } from "../../scripts/support/packing.ts";
import { run } from "../../tooling/run.ts";
import { checkLayouts } from "./support/check-layouts.ts";
import { emptyProject, report, temporaryFolder } from "./support/consumer.ts";

const oldTsx = "4.19.4";

const { values } = parseArgs({ options: { only: { type: "string", default: "" } } });
const only = new RegExp(values.only);
const folder = temporaryFolder();
const project = emptyProject(join(folder, "installed"));
const install = ["install", "--offline", "--no-audit", await packPipit(folder)];
if (await report("pipit: install", run("npm", install, { cwd: project }))) {
  for (const node of ["20", "22", "24", "26"]) await checkLayouts(project, { node, isFull: true, only });
  // On later versions of Node, the old tsx itself fails for some layouts.
  await checkLayouts(project, { node: "20", tsx: oldTsx, only });
}
