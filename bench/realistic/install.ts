/** Builds the programs in Go and Rust, once per machine and version of their source. */
import { execFileSync } from "node:child_process";
import { cpSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { installDebianPackages } from "../../tooling/debian-packages.ts";
import { root } from "../../tooling/repository.ts";
import { type RunResult, run } from "../../tooling/run.ts";
import { hashOf, installOnce } from "../../tooling/tools.ts";

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

/** The Debian packages of protoc and of the well-known types, by a file that each installs. */
const protocPackages: Readonly<Record<string, string>> = {
  protoc: "protobuf-compiler",
  "/usr/include/google/protobuf": "libprotobuf-dev",
};

/** By the hash of their source. The sides of a round start at the same time, and must not each build a program. */
const builds = new Map<string, Promise<string>>();

/** The path of the service definition. */
export const protoPath = here("bench.proto");

/** Throws if bench.gen.ts differs from what `pipit generate` writes. */
export function checkGeneratedContracts(): void {
  const args = ["generate", "bench/realistic/bench.proto", "--out", "bench/realistic/bench.gen.ts", "--check"];
  execFileSync("npm", ["run", "--silent", "pipit", "--", ...args], { cwd: root });
}

/** Returns the path of the program that is built on grpc-go. Needs Go. `generated` has the paths of further Go and Protobuf sources. */
export async function goProgram(generated: readonly string[] = []): Promise<string> {
  const plugins = ["google.golang.org/protobuf/cmd/protoc-gen-go", "google.golang.org/grpc/cmd/protoc-gen-go-grpc"];
  const generate = ["go", "go-grpc"].flatMap((name) => [
    `--plugin=protoc-gen-${name}`,
    `--${name}_out=module=pipit.test/bench:.`,
  ]);
  const protos = [protoPath, ...generated].filter((path) => path.endsWith(".proto")).map((path) => basename(path));
  const folder = await buildOnce("go", generated, [
    ["go", "build", "-o", ".", ...plugins],
    ["protoc", ...generate, ...protos],
    ["go", "build", "-o", "program", "."],
  ]);
  return join(folder, "program");
}

/** Returns the path of the server that is built on tonic. Needs Rust. */
export async function tonicProgram(): Promise<string> {
  const folder = await buildOnce(
    "tonic",
    [],
    [["cargo", "install", "--quiet", "--locked", "--path", ".", "--root", "."]],
  );
  return join(folder, "bin/tonic-server");
}

/** Runs `commands` in a copy of the folder `name` that also has the `generated` files, and returns the copy. */
function buildOnce(
  name: string,
  generated: readonly string[],
  commands: readonly (readonly [string, ...string[]])[],
): Promise<string> {
  const files = readdirSync(here(name)).sort();
  const hash = hashOf([protoPath, ...generated, ...files.map((file) => here(`${name}/${file}`))]);
  const build =
    builds.get(hash) ??
    installOnce(`bench-${name}-${hash}`, async (cwd) => {
      console.error(`Building the program in bench/realistic/${name}, which takes some minutes once`);
      await installDebianPackages(protocPackages);
      cpSync(here(name), cwd, { recursive: true });
      for (const path of [protoPath, ...generated]) cpSync(path, join(cwd, basename(path)));
      let result: RunResult | undefined;
      for (const [command, ...args] of commands) if (result?.ok !== false) result = await run(command, args, { cwd });
      return result as RunResult;
    });
  builds.set(hash, build);
  return build;
}
