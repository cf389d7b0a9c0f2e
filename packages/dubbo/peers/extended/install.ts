import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { installedJars } from "../../../../tooling/java.ts";
import { installNacos } from "../../../registry-drivers/peers/extended/nacos-server.ts";
import { install as installDubbo } from "../install.ts";

const projectFile = fileURLToPath(new URL("pom.xml", import.meta.url));

/** Installs r-nacos, and Dubbo 3.3 with the Nacos client. */
export async function install(): Promise<Record<string, string>> {
  const { DUBBO_3_CLASS_PATH } = await installDubbo();
  const jars = await installedJars("nacos-client", projectFile);
  return { ...(await installNacos()), DUBBO_3_CLASS_PATH: `${DUBBO_3_CLASS_PATH}:${join(jars, "*")}` };
}
