import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { installDebianPackages } from "../../../tooling/debian-packages.ts";
import { compileJava, installedJars } from "../../../tooling/java.ts";
import { hashOf, installOnce } from "../../../tooling/tools.ts";

const projectFile = fileURLToPath(new URL("java/pom.xml", import.meta.url));
const sources = fileURLToPath(new URL("java/org/acme/", import.meta.url));

/** The class paths of our own programs in Java, with Dubbo 3.3, 3.2, and the last release of Dubbo 2, which most companies still run. */
export async function install(): Promise<
  Record<"DUBBO_3_CLASS_PATH" | "DUBBO_32_CLASS_PATH" | "DUBBO_2_CLASS_PATH", string>
> {
  await installDebianPackages({ ip: "iproute2", "/usr/share/java/zookeeper.jar": "zookeeper" });
  return {
    DUBBO_3_CLASS_PATH: await classPath("3.3.8", ["", "shop", "triple", "example"]),
    DUBBO_32_CLASS_PATH: await classPath("3.2.19", ["", "shop"]),
    DUBBO_2_CLASS_PATH: await classPath("2.7.23", ["", "shop"]),
  };
}

/** Gets Dubbo and what it needs from Maven Central, and compiles those of our folders that are for it. */
async function classPath(version: string, folders: readonly string[]): Promise<string> {
  const jars = await installedJars("dubbo", projectFile, { "dubbo.version": version });
  const files = folders.flatMap((folder) => {
    const names = readdirSync(join(sources, folder)).filter((name) => name.endsWith(".java"));
    return names.map((name) => join(sources, folder, name));
  });
  const classes = await installOnce(`dubbo-peer-classes-${version}-${hashOf(files)}`, (to) =>
    compileJava(to, jars, ["-parameters", ...files]),
  );
  return `${classes}:${join(jars, "*")}`;
}
