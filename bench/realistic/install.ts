/** Builds the programs of the benchmark. Those of other languages are built once per machine and version of their source. */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { installDebianPackages } from "../../tooling/debian-packages.ts";
import { root } from "../../tooling/repository.ts";
import { type RunResult, run } from "../../tooling/run.ts";
import { hashOf, installedTool, installOnce } from "../../tooling/tools.ts";

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

/** The Debian packages of protoc and of the well-known types, by a file that each installs. */
const protocPackages: Readonly<Record<string, string>> = {
  protoc: "protobuf-compiler",
  "/usr/include/google/protobuf": "libprotobuf-dev",
};

/** The path of the service definition. */
export const protoPath = here("bench.proto");

/** Returns the path of the Node.js that runs the programs: the version that the manual recommends, or PIPIT_BENCH_NODE. */
export async function nodeBinary(): Promise<string> {
  return process.env["PIPIT_BENCH_NODE"] ?? join(await installedTool("node", "24"), "../.bin/node");
}

/** Throws if bench.gen.ts differs from what `pipit generate` writes. */
export function checkGeneratedContracts(): void {
  const args = ["generate", "bench/realistic/bench.proto", "--out", "bench/realistic/bench.gen.ts", "--check"];
  execFileSync("npm", ["run", "--silent", "pipit", "--", ...args], { cwd: root });
}

/**
 * Compiles the programs for Node.js and returns their folder. A TypeScript loader would add to their memory and startup time.
 *
 * @param checkout another built checkout, whose packages the programs import
 */
export async function nodePrograms(checkout?: string): Promise<string> {
  const outdir = here(`../node_modules/.cache/realistic${checkout === undefined ? "" : "-other"}`);
  if (checkout !== undefined) {
    rmSync(outdir, { recursive: true, force: true });
    mkdirSync(outdir, { recursive: true });
    symlinkSync(join(checkout, "node_modules"), join(outdir, "node_modules"));
  }
  const entryPoints = [
    "pipit.ts",
    "pipit-text.ts",
    "grpc-js.ts",
    "first-reply.ts",
    "gateway/pipit.ts",
    "gateway/grpc-js.ts",
    "many/pipit.ts",
    "many/grpc-js.ts",
  ].map(here);
  const output = { format: "esm", splitting: true, outdir, outExtension: { ".js": ".mjs" } } as const;
  await build({ entryPoints, bundle: true, packages: "external", platform: "node", ...output });
  return outdir;
}

/** Returns the paths of a self-signed certificate for 127.0.0.1, and of its key. */
export async function certificateFiles(): Promise<{ certificate: string; key: string }> {
  const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj /CN=localhost";
  const output = "-addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out certificate.pem";
  const folder = await installOnce("bench-certificate", (cwd) =>
    run("openssl", `${request} ${output}`.split(" "), { cwd }),
  );
  return { certificate: join(folder, "certificate.pem"), key: join(folder, "key.pem") };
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
  return installOnce(`bench-${name}-${hash}`, async (cwd) => {
    console.error(`Building the program in bench/realistic/${name}, which takes some minutes once`);
    await installDebianPackages(protocPackages);
    cpSync(here(name), cwd, { recursive: true });
    for (const path of [protoPath, ...generated]) cpSync(path, join(cwd, basename(path)));
    let result: RunResult | undefined;
    for (const [command, ...args] of commands) if (result?.ok !== false) result = await run(command, args, { cwd });
    return result as RunResult;
  });
}
