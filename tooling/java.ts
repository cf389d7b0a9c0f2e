import { join } from "node:path";
import { type RunResult, run } from "./run.ts";
import { hashOf, installOnce } from "./tools.ts";

const copyDependencies = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies";

/**
 * Copies the dependencies of a `pom.xml` from Maven Central, once per machine and content of the file, and returns their folder.
 *
 * @param properties Maven properties, such as `dubbo.version`
 * @throws Error if Maven is absent or cannot get them
 */
export function installedJars(
  name: string,
  pom: string,
  properties: Readonly<Record<string, string>> = {},
): Promise<string> {
  const definitions = Object.entries(properties).map(([key, value]) => `-D${key}=${value}`);
  return installOnce(["jars", name, ...Object.values(properties), hashOf([pom])].join("-"), (to) =>
    run("mvn", ["-B", "-q", "-f", pom, copyDependencies, `-DoutputDirectory=${to}`, ...definitions]),
  );
}

/** Compiles Java 25 into the folder `to`, against the folder `jars`. `args` are the source files and further options of `javac`. */
export function compileJava(to: string, jars: string, args: readonly string[]): Promise<RunResult> {
  return run("javac", ["--release", "25", "-d", to, "-cp", join(jars, "*"), ...args]);
}
