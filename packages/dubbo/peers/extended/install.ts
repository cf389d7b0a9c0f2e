import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { run } from "../../../../tooling/run.ts";
import { installOnce } from "../../../../tooling/tools.ts";
import { installNacos } from "../../../registry-drivers/peers/extended/nacos-server.ts";
import { install as installDubbo } from "../install.ts";

const projectFile = fileURLToPath(new URL("pom.xml", import.meta.url));
const version = "2.5.1";

/** Installs r-nacos, and Dubbo 3.3 with the Nacos client. */
export async function install(): Promise<Record<string, string>> {
  const { DUBBO_3_CLASS_PATH } = await installDubbo();
  const wanted = [`-Dnacos.version=${version}`, "-f", projectFile, "dependency:copy-dependencies"];
  const jars = await installOnce(`nacos-client-${version}`, (to) =>
    run("mvn", ["-B", "-q", ...wanted, `-DoutputDirectory=${to}`]),
  );
  return { ...(await installNacos()), DUBBO_3_CLASS_PATH: `${DUBBO_3_CLASS_PATH}:${join(jars, "*")}` };
}
