// `npm run test:packed` tests the packages as people install them. It installs the repository as one package, from git and from a tarball,
// with npm, pnpm and yarn. Then it packs all packages, installs the tarballs in empty folders, and there
// imports each entry point, `require`s it where Node can, checks the types of a consumer with the oldest and the newest supported
// TypeScript, compiles a program that exports contracts and can import only `pipit`, and runs the README examples.
import { cpSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { documentsWithExamples, examplesIn, writeExample } from "./support/readme-examples.ts";
import { type PublicPackage, publicPackages, root } from "./support/repository.ts";
import { type RunResult, run } from "./support/run.ts";
import { setupBlock } from "./support/setup-page.ts";
import { installedTool } from "./support/tools.ts";

/** The oldest supported TypeScript. */
const oldestTypeScript = "5.4.5";

/** An example takes about a second. One that runs this long is taken for one that never ends. */
const exampleTimeoutMs = 300_000;

/** Libraries that the examples use; no package depends on them. */
const librariesOfExamples = ["zod", "valibot"];

/** `pipit/opentelemetry` needs it; users install it beside `pipit`. */
const telemetry = "@opentelemetry/api@1.9.1";

/** Other package managers that must install our tarball, and their programs. */
const otherManagers = [
  { name: "pnpm", version: "10.33.0", program: "bin/pnpm.cjs" },
  { name: "yarn", version: "1.22.22", program: "bin/yarn.js" },
] as const;

/** Test runners of docs/setup.md, and how Node starts them there. */
const testRunners = [
  { name: "jest", version: "30.3.0", start: ["--experimental-vm-modules"], program: "bin/jest.js", args: [] },
  { name: "vitest", version: "4.1.0", start: [], program: "vitest.mjs", args: ["run", "--globals"] },
] as const;

/** The compiler options of a strict user, with nothing that could hide an error in our declarations. `types` is not set. */
const consumerOptions = {
  target: "es2022",
  lib: ["es2022", "esnext.disposable"],
  module: "nodenext",
  moduleResolution: "nodenext",
  strict: true,
  skipLibCheck: false,
  noEmit: true,
  allowImportingTsExtensions: true,
};

/** Exports a value of each type that our functions infer. */
const exportingProgram = `
import * as p from "pipit";
const { array, string, struct, u32, unary } = p;
export const everything = struct({
  a: array(u32), b: p.set(string), c: p.map(string, u32), d: p.record(u32), e: p.nullable(string), f: p.tuple([u32]),
  g: p.union({ x: string }), h: p.optional(string), i: p.optional(string, { default: "" }), j: p.enumeration(["a"]),
  k: p.typedArray(Float64Array), l: p.any, m: p.lazy(() => string), n: p.checked(string, string),
});
export const contract = p.service("consumer.All", {
  a: unary(everything, string, { errors: { gone: struct({ id: u32 }) } }), b: p.serverStream(string, everything),
  c: p.clientStream(string, string), d: p.bidi(string, string), e: p.oneway(string), f: unary<{ a: 1 }, string>(),
});
export const { schema } = everything;
export const read = [p.readerOf(everything, schema), p.diff(everything, schema), p.toJsonSchema(everything)] as const;
export const client = p.createClient({ target: "127.0.0.1:1" });
export const proxy = client.service(contract);
export const rest = [p.createServer(), p.tcp(), p.channel(), p.Health, p.Reflection, p.memoryRegistry()] as const;
`;

const sharedContract = `
import { service, string, unary } from "pipit";
export const Quotes = service("acme.Quotes", { latest: unary(string, string) });
`;

/** Packages that use nothing of Node. */
const runsAnywhere: ReadonlySet<string> = new Set(["@pipit/codec", "@pipit/balancer", "@pipit/idl", "@pipit/protobuf"]);

const packages = publicPackages();
const folder = mkdtempSync(join(tmpdir(), "pipit-packed-"));
let failures = 0;
try {
  await main();
} finally {
  rmSync(folder, { recursive: true, force: true });
}
if (failures > 0) process.exitCode = 1;

async function main(): Promise<void> {
  if (!(await report("build", run("npm", ["run", "--silent", "build"])))) return;
  await checkWhole();
  const tarballs = await pack();
  if (tarballs === undefined) return;

  // Packages without dependencies are also tested alone, because people install them singly.
  for (const single of packages.filter(({ dependencies }) => dependencies.length === 0)) {
    // Packages that run anywhere must compile without Node's types, too.
    const withNode = !runsAnywhere.has(single.name);
    await checkInstalled(single.folder.replace("packages/", "alone-"), [single], tarballs, withNode);
  }
  const consumer = await checkInstalled("all", packages, tarballs, true);
  await report("all: the pipit command", run("npx", ["--no", "pipit", "help"], { cwd: consumer }));
  for (const library of [...librariesOfExamples, "tsx"]) {
    symlinkSync(join(root, "node_modules", library), join(consumer, "node_modules", library));
  }
  writeFileSync(join(consumer, "quotes.ts"), sharedContract);
  const exported = ["--no", "pipit", "export", "quotes.ts", "quotes.proto"];
  await report("all: the pipit command loads TypeScript", run("npx", exported, { cwd: consumer }));
  await checkExporting(consumer);
  const tsx = import.meta.resolve("tsx");
  const examples = documentsWithExamples().flatMap(examplesIn);
  for (const example of examples) {
    const file = writeExample(join(consumer, "examples"), example);
    const done = run("node", ["--import", tsx, file], { cwd: consumer, timeoutMs: exampleTimeoutMs });
    await report(`example ${example.title}`, done);
  }
  if (examples.length > 0) await checkTypes("examples", consumer);
}

/** Installs the repository as the package `pipit`, in each way that the README tells, and uses it. */
async function checkWhole(): Promise<void> {
  if (!(await report("npm pack", run("npm", ["pack", "--silent", "--pack-destination", folder])))) return;
  // The packages of the next steps include one of the same name.
  const tarball = join(folder, "whole.tgz");
  renameSync(join(folder, `pipit-${wholeVersion()}.tgz`), tarball);
  await checkManager("npm", "npm", ["install", tarball, telemetry]);
  await checkTestRunners(join(folder, "whole-npm"));
  await checkContractPackage(join(folder, "whole-npm"));
  for (const { name, version, program } of otherManagers) {
    const path = join(await installedTool(name, version), program);
    await checkManager(name, "node", [path, "add", tarball, telemetry]);
  }
  // What is committed, as everybody gets it.
  await checkManager("git", "npm", ["install", `git+file://${root}`, telemetry]);
}

/** Lets a package manager install `pipit` in an empty folder, and there runs, compiles and starts what it has. */
async function checkManager(name: string, command: string, install: readonly string[]): Promise<void> {
  const consumer = join(folder, `whole-${name}`);
  const entries = packages.find((one) => one.name === "pipit")?.entries ?? [];
  mkdirSync(consumer);
  write(join(consumer, "package.json"), { name: "consumer", private: true, type: "module" });
  write(join(consumer, "tsconfig.json"), { compilerOptions: consumerOptions, exclude: ["node_modules"] });
  writeFileSync(join(consumer, "consumer.ts"), usesOf(entries));
  if (!(await report(`whole, ${name}: install`, run(command, install, { cwd: consumer })))) return;
  for (const entry of entries) {
    const imported = ["--input-type=module", "--eval", checkExports(`await import("${entry}")`)];
    await report(`whole, ${name}: import ${entry}`, run("node", imported, { cwd: consumer }));
  }
  await report(`whole, ${name}: npx pipit`, run("npx", ["--no", "pipit", "help"], { cwd: consumer }));
  linkNodeTypes(consumer);
  await checkTypes(`whole, ${name}`, consumer);
}

/** Runs the test of docs/setup.md with each test runner, in a folder that has `pipit`. */
async function checkTestRunners(consumer: string): Promise<void> {
  writeFileSync(join(consumer, "greeter.test.js"), setupBlock("Jest and Vitest", "js"));
  for (const { name, version, start, program, args } of testRunners) {
    const path = join(await installedTool(name, version), program);
    await report(`whole: ${name}`, run("node", [...start, path, ...args], { cwd: consumer }));
  }
}

/** Builds the package of docs/setup.md that shares a contract, with the tsconfig shown there, and imports it. */
async function checkContractPackage(consumer: string): Promise<void> {
  const contract = join(consumer, "contract");
  mkdirSync(contract);
  writeFileSync(join(contract, "tsconfig.json"), setupBlock("tsconfig.json", "json"));
  const manifest = setupBlock("A contract shared between repositories", "json");
  writeFileSync(join(contract, "package.json"), manifest);
  writeFileSync(join(contract, "contract.ts"), sharedContract);
  const [command = "", ...args] = (JSON.parse(manifest) as { scripts: { prepack: string } }).scripts.prepack.split(" ");
  await report("shared contract: build", run(command, args, { cwd: contract }));
  const imported = ["--input-type=module", "--eval", checkExports('await import("@acme/quotes-contract")')];
  await report("shared contract: import", run("node", imported, { cwd: contract }));
}

function wholeVersion(): string {
  return (JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as { version: string }).version;
}

/** A program that imports all of each entry point. */
function usesOf(entries: readonly string[]): string {
  const uses = entries.map((entry, i) => `import * as e${i} from "${entry}";\nexport const use${i}: object = e${i};`);
  return `${uses.join("\n")}\n`;
}

/** Installs these packages alone in an empty folder, and uses every entry point. Returns the folder. */
async function checkInstalled(
  name: string,
  wanted: readonly PublicPackage[],
  tarballs: ReadonlyMap<string, string>,
  withNodeTypes: boolean,
): Promise<string> {
  const consumer = join(folder, name);
  const entries = wanted.flatMap((one) => one.entries);
  const dependencies = Object.fromEntries(wanted.map((one) => [one.name, `file:${tarballs.get(one.name)}`]));
  mkdirSync(consumer);
  write(join(consumer, "package.json"), { name: "consumer", private: true, type: "module", dependencies });
  write(join(consumer, "tsconfig.json"), { compilerOptions: consumerOptions, exclude: ["node_modules"] });
  writeFileSync(join(consumer, "consumer.ts"), usesOf(entries));

  // What we pack has no other dependencies; only peers of others may have to be loaded.
  const network = wanted.some(({ peers }) => peers.length > 0) ? "--prefer-offline" : "--offline";
  const install = ["install", network, "--ignore-scripts", "--no-package-lock"];
  await report(`${name}: install`, run("npm", install, { cwd: consumer }));
  for (const entry of entries) {
    const imported = ["--input-type=module", "--eval", checkExports(`await import("${entry}")`)];
    await report(`${name}: import ${entry}`, run("node", imported, { cwd: consumer }));
    if (process.features.require_module) {
      const required = ["--input-type=commonjs", "--eval", checkExports(`require("${entry}")`)];
      await report(`${name}: require ${entry}`, run("node", required, { cwd: consumer }));
    }
  }
  if (withNodeTypes) linkNodeTypes(consumer);
  await checkTypes(name, consumer);
  return consumer;
}

/**
 * With pnpm a program can import only its direct dependencies. So the types of everything it exports must have names in `pipit`, or
 * TypeScript refuses to write its declarations. This builds the same folder structure.
 */
async function checkExporting(installed: string): Promise<void> {
  const consumer = join(folder, "exporting");
  const modules = join(consumer, "node_modules");
  cpSync(join(installed, "node_modules/pipit"), join(modules, "pipit"), { recursive: true });
  cpSync(join(installed, "node_modules/@pipit"), join(modules, "pipit/node_modules/@pipit"), { recursive: true });
  linkNodeTypes(consumer);
  write(join(consumer, "package.json"), { name: "exporting", private: true, type: "module" });
  write(join(consumer, "tsconfig.json"), {
    compilerOptions: { ...consumerOptions, declaration: true },
  });
  writeFileSync(join(consumer, "contract.ts"), exportingProgram);
  await checkTypes("exporting", consumer);
}

function linkNodeTypes(consumer: string): void {
  mkdirSync(join(consumer, "node_modules/@types"));
  for (const typed of ["@types/node", "undici-types"]) {
    symlinkSync(join(root, "node_modules", typed), join(consumer, "node_modules", typed));
  }
}

function checkExports(expression: string): string {
  return `if (Object.keys(${expression}).length === 0) throw new Error("exports nothing");`;
}

async function checkTypes(name: string, consumer: string): Promise<void> {
  const oldest = await installedTool("typescript", oldestTypeScript);
  await report(
    `${name}: types, TypeScript ${oldestTypeScript}`,
    run("node", [join(oldest, "bin/tsc"), "-p", consumer], { cwd: consumer }),
  );
  await report(`${name}: types, TypeScript ${latestTypeScript()}`, run("tsc", ["-p", consumer], { cwd: consumer }));
}

function latestTypeScript(): string {
  const manifest = readFileSync(join(root, "node_modules/typescript/package.json"), "utf8");
  return (JSON.parse(manifest) as { version: string }).version;
}

/** Packs all packages. Returns each tarball by package name, or undefined if packing failed. */
async function pack(): Promise<Map<string, string> | undefined> {
  const folders = packages.map((one) => `./${one.folder}`);
  const done = run("npm", ["pack", "--silent", "--pack-destination", folder, ...folders]);
  if (!(await report("pack", done))) return undefined;
  return new Map(
    packages.map(({ name, version }) => [
      name,
      join(folder, `${name.replace("@", "").replace("/", "-")}-${version}.tgz`),
    ]),
  );
}

async function report(name: string, done: Promise<RunResult>): Promise<boolean> {
  const { ok, output, durationMs } = await done;
  console.log(`${ok ? "ok    " : "not ok"} ${name}, ${Math.round(durationMs)} ms`);
  if (!ok) {
    failures += 1;
    console.log(`\n${output.trimEnd().replaceAll(/^/gm, "    ")}\n`);
  }
  return ok;
}

function write(path: string, value: unknown): void {
  writeFileSync(path, `${JSON.stringify(value, undefined, 2)}\n`);
}
