// Builds the package in the working directory. Its `exports`, `imports` and `bin` name the sources. `dist` gets ES
// modules (`*.js`), the same modules as CommonJS (`*.cjs`), and one set of declarations for both (`types/`).
import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { type BuildOptions, build, transform } from "esbuild";
import { type Manifest, entrySources, readManifest, sourcesIn, stemOf } from "./support/manifest.ts";
import { bundleForNode } from "./support/node-bundle.ts";

const manifest: Manifest = readManifest(process.cwd());
const stems = [...entrySources(manifest).values()].map(stemOf);
const conditional = sourcesIn(manifest.imports).map(stemOf);
const commands = Object.values(manifest.bin ?? {}).map(stemOf);

const modules = { bundle: true, splitting: true, format: "esm", platform: "node", target: "node20" } as const;

/** Node parses less text without white space. Lines stay short because Node prints the line of an uncaught error. */
const compact = { minifyWhitespace: true, lineLimit: 160 } as const;

/**
 * esbuild exports by getters, which would run on every call between packages. Only variables need them. After a literal
 * `module.exports =`, Node would no longer detect the file's re-exports as named exports for `import`.
 */
const plainFunctionExports = `const thisModule = module;
thisModule.exports = Object.getOwnPropertyNames(module.exports).reduce((to, name) => {
  const value = module.exports[name], { enumerable, get } = Object.getOwnPropertyDescriptor(module.exports, name);
  const live = get !== undefined && typeof value !== "function";
  return Object.defineProperty(to, name, live ? { enumerable, get } : { enumerable, value, writable: true });
}, {});`;

rmSync("dist", { recursive: true, force: true });
buildDeclarations();
if (manifest.name === "pipit") {
  // Bundlers get re-exports of the packages. Node loads a compact copy (docs/decisions/0011).
  await buildModules(stems, "dist/modules", { packages: "external" });
  for (const [path, code] of await bundleForNode(stems)) write(join("dist", path), code);
  await buildModules(commands, "dist", { packages: "external" });
} else {
  const external = Object.keys(manifest.imports ?? {});
  const files = await buildModules([...stems, ...conditional, ...commands], "dist", { packages: "external", external });
  // The command line has top-level `await`, and is never required.
  if (commands.length === 0) await buildCommonJs(files);
}
for (const command of commands) chmodSync(`dist/${command}.js`, 0o755);

/** Bundles the entry points, with the code that they share in chunks. Returns the code of each file by its path. */
async function buildModules(entries: string[], outdir: string, options: BuildOptions): Promise<Map<string, string>> {
  const entryPoints = entries.map((stem) => `src/${stem}.ts`);
  const { outputFiles } = await build({ ...modules, ...options, entryPoints, outbase: "src", outdir, write: false });
  const files = new Map(outputFiles.map(({ path, text }) => [path, text]));
  for (const [path, code] of files) write(path, parsableByTypeScript(code));
  return files;
}

/** Converts file by file, because esbuild cannot split CommonJS into shared chunks. */
async function buildCommonJs(files: ReadonlyMap<string, string>): Promise<void> {
  for (const [path, source] of files) {
    const { code } = await transform(source.replaceAll(/((?:from |import |import\()"\.\.?\/[^"]+)\.js"/g, '$1.cjs"'), {
      ...compact,
      format: "cjs",
      platform: "node",
      target: "node20",
      // Jest's CommonJS mode has no `import()`.
      supported: { "dynamic-import": false },
      banner: '"use strict";',
      footer: plainFunctionExports,
    });
    write(path.replace(/\.js$/, ".cjs"), parsableByTypeScript(code));
  }
}

/** Removes esbuild's line break in `a.⏎b in c`, which TypeScript, and therefore ts-jest, rejects as a syntax error. */
function parsableByTypeScript(code: string): string {
  return code.replaceAll(/^(.{150,}\.)\n(?=[\w$#]+ (?:in|instanceof)\b)/gm, "$1");
}

/**
 * The declarations are marked as CommonJS, which both module systems can import, so a class is the same type in both.
 * Declarations that no entry point refers to are deleted.
 */
function buildDeclarations(): void {
  // `npm run types` checks the sources. Here the siblings' declarations lack their `@internal` members.
  execFileSync("tsc", ["-p", "tsconfig.build.json", "--noCheck"], {
    stdio: "inherit",
    shell: process.platform === "win32",
  });
  const roots = [...stems, ...conditional].map((stem) => join("dist/types", `${stem}.d.ts`));
  const used = new Set(roots.filter((file) => existsSync(file)));
  for (const file of used) {
    for (const [, path = ""] of readFileSync(file, "utf8").matchAll(/(?:from |import |import\()"(\.[^"]+)\.ts"/g)) {
      used.add(join(dirname(file), `${path}.d.ts`));
    }
  }
  for (const name of readdirSync("dist/types", { recursive: true, encoding: "utf8" })) {
    if (name.endsWith(".d.ts") && !used.has(join("dist/types", name))) rmSync(join("dist/types", name));
  }
  write("dist/types/package.json", '{ "type": "commonjs" }\n');
  for (const stem of stems) {
    const path = posix.relative(posix.dirname(stem), `types/${stem}.js`);
    write(`dist/${stem}.d.ts`, `export * from "./${path}";\n`);
  }
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
