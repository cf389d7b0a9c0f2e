import assert from "node:assert/strict";
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { root } from "../../tooling/repository.ts";
import { run } from "../../tooling/run.ts";
import { entriesIn, packagesIn } from "./packages.ts";

/** Writes the declarations of today's packages to `today` in `folder`, as a program finds them. */
export async function writeDeclarations(folder: string): Promise<void> {
  const to = join(folder, "today");
  const project = join(folder, "today.json");
  const compilerOptions = {
    rootDir: root,
    outDir: to,
    types: [],
    declaration: true,
    emitDeclarationOnly: true,
    stripInternal: true,
    noCheck: true,
  };
  const files = [...entriesIn(root).values()].map((file) => join(root, `${file}.ts`));
  writeFileSync(project, JSON.stringify({ extends: join(root, "tsconfig.base.json"), compilerOptions, files }));
  const { ok, output } = await runTsc(project);
  if (!ok) throw new Error(output);
  for (const { name, folder: own, entries } of packagesIn(root)) {
    const exports = Object.fromEntries(entries.map(({ path, file }) => [path, `./${file}.d.ts`]));
    writeFileSync(join(to, own, "package.json"), JSON.stringify({ name, type: "module", exports }));
    const link = join(to, "node_modules", name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(to, own), link);
  }
}

/** The compiler options of a strict user. */
const strictOptions = {
  target: "es2022",
  lib: ["es2023", "esnext.disposable"],
  module: "nodenext",
  strict: true,
  exactOptionalPropertyTypes: true,
  skipLibCheck: true,
  noEmit: true,
  allowImportingTsExtensions: true,
  types: ["node"],
};

/** Type-checks the programs that `include` matches, which are below `folder`. */
export function compile(
  folder: string,
  include: readonly string[],
  options: object = strictOptions,
): ReturnType<typeof run> {
  const project = join(folder, "tsconfig.json");
  const compilerOptions = { ...options, typeRoots: [join(root, "node_modules/@types")] };
  writeFileSync(project, JSON.stringify({ compilerOptions, include }));
  return runTsc(project);
}

/**
 * Compiles a project with little CPU time, since other tests keep all cores busy. Parallel checkers would each resolve
 * the same types, and with Go's default, the compiler collects garbage whenever its heap has doubled.
 */
function runTsc(project: string): ReturnType<typeof run> {
  return run("tsc", ["-p", project, "--singleThreaded", "--pretty", "false"], { env: { GOGC: "400" } });
}

/**
 * Compiles the modules in `modules`, a folder beside declarations that {@link writeDeclarations} wrote, to `dist`.
 * Asserts that their declarations contain no `any`, and that the program `use` compiles with them.
 */
export async function assertPublishable(modules: string, use: string, tsc = "tsc"): Promise<void> {
  const emit = async (project: object, more: object): Promise<void> => {
    const compilerOptions = { target: "es2022", module: "nodenext", strict: true, skipLibCheck: true, types: [] };
    const config = { ...project, compilerOptions: { ...compilerOptions, declaration: true, rootDir: ".", ...more } };
    writeFileSync(join(modules, "tsconfig.json"), JSON.stringify(config));
    const { ok, output } = await run(tsc, ["-p", modules]);
    assert.ok(ok, output);
  };
  await emit({ include: ["**/*.gen.ts"] }, { outDir: "dist" });
  const names = readdirSync(join(modules, "dist"), { recursive: true, encoding: "utf8" });
  for (const name of names.filter((one) => one.endsWith(".d.ts"))) {
    const code = readFileSync(join(modules, "dist", name), "utf8").replaceAll(/\/\*[^]*?\*\/|".*?"/gu, "");
    assert.doesNotMatch(code, /\bany\b/u, name);
  }
  writeFileSync(join(modules, "use.ts"), use);
  await emit({ files: ["use.ts"] }, { outDir: "used" });
}
