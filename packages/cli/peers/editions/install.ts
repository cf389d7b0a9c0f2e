import { chmodSync } from "node:fs";
import { join } from "node:path";
import { run } from "../../../../tooling/run.ts";
import { installedPython, installOnce } from "../../../../tooling/tools.ts";

/** The protoc of Maven Central, which has each new edition before PyPI and conda-forge. */
const version = "4.37.1";
const platform = `${process.platform === "darwin" ? "osx" : "linux"}-${process.arch === "arm64" ? "aarch_64" : "x86_64"}`;

/** `PROTOC` is the compiler, and `PYTHON` has the Protobuf library. */
export async function install(): Promise<Record<"PROTOC" | "PYTHON", string>> {
  const folder = await installOnce(`protoc-${version}`, (to) => {
    const copy = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy";
    const artifact = `com.google.protobuf:protoc:${version}:exe:${platform}`;
    return run("mvn", ["-B", "-q", copy, `-Dartifact=${artifact}`, `-DoutputDirectory=${to}`], { cwd: to });
  });
  const protoc = join(folder, `protoc-${version}-${platform}.exe`);
  chmodSync(protoc, 0o755);
  return { PROTOC: protoc, PYTHON: await installedPython("editions", ["protobuf==7.37.1"]) };
}
