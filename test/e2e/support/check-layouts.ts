// Runs the installed `pipit` command in the projects of `layout-table.ts`.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { inParallel } from "../../../scripts/support/in-parallel.ts";
import { root } from "../../../tooling/repository.ts";
import { run } from "../../../tooling/run.ts";
import { linkPackages, report, temporaryFolder, writeFiles } from "./consumer.ts";
import {
  allLayouts,
  contractWith,
  type Files,
  inContract,
  type Layout,
  mainLayouts,
  manifestOf,
  type PackageType,
  packageTypes,
  workspacePackages,
} from "./layout-table.ts";

/** Options of {@link checkLayouts}. */
export interface LayoutOptions {
  /** Whether to run the whole table. Default: only its main layouts. */
  readonly isFull?: boolean;
  /** Runs only the checks whose name matches. */
  readonly only?: RegExp | undefined;
}

/** The packages and the folder that one run of the table uses, by their paths. */
interface Setup {
  readonly pipit: string;
  readonly tsx: string | undefined;
  readonly folder: string;
}

interface Outcome {
  readonly code: unknown;
  readonly stdout: string;
  readonly stderr: string;
}

interface Project {
  readonly cwd: string;
  pipit(...args: string[]): Promise<Outcome>;
  read(file: string): string;
}

type Check = readonly [name: string, run: () => Promise<void>];

/** Statements that fail, with their messages. All but the first resemble errors of Node's loader. */
const ownErrors = [
  ['throw new Error("PORT is not set");', /PORT is not set/],
  ['new URL("");', /Invalid URL/],
  ["process.env.NO_SUCH_VARIABLE.trim();", /reading 'trim'/],
  ['JSON.parse("");', /JSON/],
  ["misspelled();", /misspelled is not defined/],
] as const;

/** Valid as JavaScript and as TypeScript. */
const schemas = `
import { array, date, optional, string, struct, u64 } from "pipit";
import { z } from "zod";
export const Order = struct({ id: u64, at: date, tags: optional(array(string)) });
export const Query = z.object({ text: z.string().max(10), since: z.date(), sort: z.enum(["up", "down"]) });`;

const shop = (specifier: string): string => `
import { service, unary } from "pipit";
import { Order, Query } from "${specifier}";
export { Order, Query };
export const Shop = service("shop.Shop", { copy: unary(Order, Order), find: unary(Query, Order) });`;

const serverProgram = `
import { createServer } from "pipit";
import { Shop } from "./api.mjs";
export const server = createServer().handle(Shop, {
  copy: (order) => order,
  find: ({ since }) => ({ id: 2n ** 63n, at: since }),
});`;

interface Server {
  listen(options: { readonly host: string; readonly port: number }): Promise<{ readonly port: number }>;
  close(): Promise<void>;
}

/** Reports one step for each check. `installation` is a project in which the tarball of `pipit` is installed. */
export async function checkLayouts(installation: string, options: LayoutOptions = {}): Promise<void> {
  const { isFull = false, only } = options;
  const setup: Setup = {
    pipit: join(installation, "node_modules/pipit"),
    tsx: join(root, "node_modules/tsx"),
    folder: temporaryFolder(),
  };
  const layouts = isFull ? allLayouts() : mainLayouts();

  const types: readonly PackageType[] = isFull ? packageTypes : ["commonjs"];
  const checks: Check[] = [
    ...layouts.map((layout): Check => [layout.name, () => checkExport(createProject(setup, layout.files), layout)]),
    ...types.map((type): Check => [`${type}, without tsx`, () => checkWithoutTsx(setup, type)]),
  ];
  checks.push(["a project from npm init", () => checkNpmInit(setup)]);
  checks.push(["a module's own warning", () => checkOwnWarning(setup)]);
  for (const type of types) checks.push([`${type}, check and call`, () => checkCommands(setup, type)]);
  for (const entry of isFull ? ["api.mts", "api.cts"] : ["api.mts"]) {
    for (const [statement, message] of ownErrors) {
      checks.push([`${entry} runs once: ${statement}`, () => checkOwnError(setup, entry, statement, message)]);
    }
  }
  const wanted = checks.filter(([name]) => only?.test(name) ?? true);
  await inParallel(wanted, 2, ([name, check]) => reportCheck(`layout: ${name}`, check));
}

async function checkExport(
  project: Project,
  { entry = "api.ts", methods }: Pick<Layout, "entry" | "methods">,
): Promise<void> {
  assert.equal(await succeeds(project, "export", entry, "api.json"), "api.json was written\n");
  const snapshot = JSON.parse(project.read("api.json")) as { methods: object };
  assert.deepEqual(Object.keys(snapshot.methods).sort(), methods.map((name) => `Shop/${name}`).sort());
}

async function checkNpmInit(setup: Setup): Promise<void> {
  const project = createProject(setup, { "api.ts": contractWith('"ok"') });
  const { ok, output } = await run("npm", ["init", "-y"], { cwd: project.cwd });
  assert.ok(ok, output);
  await checkExport(project, { methods: ["ok"] });
}

/** tsx may load a second copy of Pipit for the contract. The commands must give the same results as with one copy. */
async function checkCommands(setup: Setup, type: PackageType): Promise<void> {
  const files = { "schemas.mjs": schemas, "api.mjs": shop("./schemas.mjs"), "server.mjs": serverProgram };
  const plain = createProject(setup, files);
  for (const file of ["api.json", "api.proto"]) await succeeds(plain, "export", "api.mjs", file);
  const project = createProject(setup, {
    ...manifestOf(type),
    "api.ts": shop("./index.ts"),
    "index.ts": 'export * from "./schemas";',
    "schemas.ts": schemas,
    "api.json": plain.read("api.json"),
  });
  await succeeds(project, "export", "api.ts", "api.proto");
  assert.equal(project.read("api.proto"), plain.read("api.proto"));

  const at = "2024-01-02T03:04:05.000Z";
  const request = JSON.stringify({ text: "a", since: at, sort: "up" });
  // Bundled, because this process resolves `pipit` to its sources, which the tarball lacks.
  const outfile = join(plain.cwd, "bundle.mjs");
  await build({ entryPoints: [join(plain.cwd, "server.mjs")], outfile, bundle: true, platform: "node", format: "esm" });
  const { server } = (await import(pathToFileURL(outfile).href)) as { server: Server };
  const { port } = await server.listen({ host: "127.0.0.1", port: 0 });
  try {
    const reply = await succeeds(project, "call", `127.0.0.1:${port}`, "Shop/find", request, "--contract", "api.ts");
    assert.deepEqual(JSON.parse(reply), { id: String(2n ** 63n), at });
  } finally {
    await server.close();
  }

  const identity = ["-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"];
  for (const args of [["init"], ["add", "api.json"], [...identity, "commit", "--message", "Add the snapshot"]]) {
    const { ok, output } = await run("git", args, { cwd: project.cwd });
    assert.ok(ok, output);
  }
  const check = ["check", "api.ts", "api.json", "--against", "HEAD"];
  await succeeds(project, ...check);
  writeFiles(project.cwd, { "schemas.ts": schemas.replace("max(10)", "max(5)").replace("tags:", "labels:") });
  const { code, stdout, stderr } = await project.pipit(...check);
  assert.deepEqual({ code, stderr }, { code: 1, stderr: "" });
  assert.match(stdout, /breaking.*copy[^]*tags[^]*breaking.*find[^]*text/);
}

async function checkWithoutTsx(setup: Setup, type: PackageType): Promise<void> {
  const { files } = inContract(type, "an import without an extension");
  const project = createProject({ ...setup, tsx: undefined }, files);
  const { code, stderr } = await project.pipit("export", "api.ts", "api.json");
  assert.equal(code, 2);
  assert.match(stderr, /^Cannot load api\.ts: .*npm install tsx\nSee "pipit help"\n$/);
}

async function checkOwnError(setup: Setup, entry: string, statement: string, message: RegExp): Promise<void> {
  const project = createProject(setup, { [entry]: `import "pipit"; console.log("ran"); ${statement}` });
  const { code, stdout, stderr } = await project.pipit("export", entry, "api.json");
  assert.deepEqual({ code, stdout }, { code: 2, stdout: "ran\n" });
  assert.match(stderr, /^Cannot load api\.\w+: .*\nSee "pipit help"\n$/);
  assert.match(stderr, message);
}

async function checkOwnWarning(setup: Setup): Promise<void> {
  const project = createProject(setup, { "api.mjs": `process.emitWarning("Old API"); ${contractWith('"ok"')}` });
  const { code, stderr } = await project.pipit("export", "api.mjs", "api.json");
  assert.equal(code, 0);
  assert.match(stderr, /Warning: Old API/);
}

/** Runs a command that must succeed without a warning, and returns its output. */
async function succeeds(project: Project, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await project.pipit(...args);
  assert.ok(code === 0 && stderr === "", `pipit ${args.join(" ")} exited with ${String(code)}:\n${stdout}${stderr}`);
  return stdout;
}

function createProject({ pipit, tsx, folder }: Setup, files: Files): Project {
  const cwd = mkdtempSync(join(folder, "project-"));
  writeFiles(cwd, files);
  linkPackages(cwd, ["zod"]);
  const link = (name: string, target: string): void => {
    mkdirSync(dirname(join(cwd, "node_modules", name)), { recursive: true });
    symlinkSync(target, join(cwd, "node_modules", name), "junction");
  };
  link("pipit", pipit);
  if (tsx !== undefined) link("tsx", tsx);
  for (const name of workspacePackages) link(`@acme/${name}`, join(cwd, "packages", name));
  const command = join(pipit, "../.bin/pipit");
  const env = { NODE_COMPILE_CACHE: join(folder, "compile-cache"), ...process.env, NODE_OPTIONS: "", NODE_PATH: "" };
  return {
    cwd,
    pipit: (...args) =>
      new Promise((resolve) => {
        execFile(process.execPath, [command, ...args], { cwd, env }, (error, stdout, stderr) =>
          resolve({ code: error === null ? 0 : (error.code ?? error.signal), stdout, stderr }),
        );
      }),
    read: (file) => readFileSync(join(cwd, file), "utf8"),
  };
}

async function reportCheck(name: string, check: () => Promise<void>): Promise<void> {
  const startMs = performance.now();
  const failure = await check().catch((error: unknown) => String(error));
  await report(name, { ok: failure === undefined, output: failure ?? "", durationMs: performance.now() - startMs });
}
