// Bundles `pipit` for Node, so that a process starts quickly (docs/decisions/0011). The code is CommonJS, because only
// `require` can load a file on demand and synchronously. Each entry point also has ES modules that re-export it.
import { readFileSync } from "node:fs";
import { posix, relative as relativePath, resolve, sep } from "node:path";
import { type OutputChunk, type Plugin, rolldown } from "rolldown";
import { parseSync } from "rolldown/utils";
import { importingWrapper, minify, requiringWrapper, toCommonJs } from "./commonjs.ts";
import { startupFunctions } from "./startup-profile.ts";

/**
 * Source files in `packages/` that load when one of their functions is first called. They must export only functions.
 * Loading can fail (no free file descriptor, say), so callers run during setup or have a fallback.
 */
const lazyFiles = [
  "client/src/index.ts",
  "server/src/create-server.ts",
  "server/src/registration.ts",
  "grpc/src/load-proto.ts",
  "transport-tcp/src/sockets/unix-socket.ts",
  "protocol/src/create-transport.ts",
  "registry/src/dns/dns-registry.ts",
  "registry/src/gossip-shell/gossip-registry.ts",
  "registry/src/local/memory-registry.ts",
  "registry/src/local/static-registry.ts",
  "transport-tcp/src/tls/tls-setup.ts",
  "codec/src/engine/compile.ts",
  "protobuf/src/codec/generate/compile-decoder.ts",
  "protobuf/src/codec/generate/compile-encoder.ts",
  "grpc/src/services/reflection.ts",
].map((path) => resolve("..", path));

/** Marks the id of a lazy file's own code. Under its plain path, importers find stubs. */
const original = "?original";

/** The chunks of a gRPC client and server. Each has the modules of its `packages` that only its `entry` loads. */
const startupParts = [
  { name: "main", entry: resolve("src/index.ts"), packages: [] },
  { name: "grpc", entry: resolve("src/grpc.ts"), packages: ["grpc", "protobuf"] },
  { name: "client", entry: resolve("../client/src/index.ts") + original, packages: ["client", "balancer"] },
  { name: "server", entry: resolve("../server/src/create-server.ts") + original, packages: ["server"] },
];

/** The folder of the CommonJS files. A user's bundle must not find a folder of this name beside it. */
export const nodeFolder = "pipit-node";

/** Bundles the entry points of the package in the working directory. Returns the code by path within `dist`. */
export async function bundleForNode(stems: readonly string[]): Promise<Map<string, string>> {
  const chunks = await bundle(stems, chunkNames(await bundle(stems, () => undefined)));
  const files = new Map<string, string>();
  for (const chunk of chunks) {
    const { name, fileName, code, exports } = chunk;
    if (loadedWith(chunk.imports, chunks).has(chunk)) throw new Error(`The chunk ${fileName} is in an import cycle`);
    const path = `${nodeFolder}/${fileName}`;
    files.set(path, minify(toCommonJs(code, startupFunctions(name))));
    if (fileName !== `${name}.cjs`) continue;
    const [requiring, importing] = [`${name}.js`, `${nodeFolder}/${name}.mjs`];
    files.set(requiring, requiringWrapper(relative(requiring, path), exports));
    files.set(importing, importingWrapper(relative(importing, path), exports, relative(importing, requiring)));
  }
  return files;
}

function relative(from: string, to: string): string {
  return `./${posix.relative(posix.dirname(from), to)}`;
}

/** `chunkOf` names the chunk of a source file, or leaves it to the bundler. */
async function bundle(stems: readonly string[], chunkOf: (id: string) => string | undefined): Promise<OutputChunk[]> {
  const build = await rolldown({
    input: Object.fromEntries(stems.map((stem) => [stem, `src/${stem}.ts`])),
    platform: "node",
    transform: { target: "node20" },
    external: /^@opentelemetry\//,
    resolve: { conditionNames: ["pipit-source", "node", "import"] },
    preserveEntrySignatures: "allow-extension",
    plugins: [lazyLoading()],
  });
  const { output } = await build.generate({
    entryFileNames: "[name].cjs",
    chunkFileNames: "chunks/[name]-[hash].cjs",
    codeSplitting: { includeDependenciesRecursively: false, groups: [{ name: chunkOf, debugName: "merged" }] },
    minifyInternalExports: false,
  });
  return output.filter((file) => file.type === "chunk");
}

/**
 * Merges the dozens of small chunks that a gRPC client and server would load, since each file costs as much time as
 * 10 kB of code. What they need of the general packages joins the main chunk, because other entry points share it.
 */
function chunkNames(chunks: readonly OutputChunk[]): (id: string) => string | undefined {
  const modulesOf = (entry: string): Set<string> => {
    const fileNames = chunks.filter(({ facadeModuleId }) => facadeModuleId === entry).map(({ fileName }) => fileName);
    return new Set([...loadedWith(fileNames, chunks)].flatMap(({ moduleIds }) => moduleIds));
  };
  const parts = startupParts.map((part) => ({ ...part, modules: modulesOf(part.entry) }));
  return (id) => {
    if (id.startsWith(resolve("src"))) return undefined;
    const [part, other] = parts.filter(({ modules }) => modules.has(id));
    if (part === undefined) return undefined;
    return other === undefined && part.packages.includes(packageOf(id)) ? part.name : "main";
  };
}

function packageOf(id: string): string {
  return relativePath(resolve(".."), id).split(sep)[0] as string;
}

/** The chunks with these file names, and all chunks that they import, directly or not. */
function loadedWith(fileNames: readonly string[], chunks: readonly OutputChunk[]): Set<OutputChunk> {
  const loaded = new Set(chunks.filter(({ fileName }) => fileNames.includes(fileName)));
  for (const { imports } of loaded) for (const next of chunks) if (imports.includes(next.fileName)) loaded.add(next);
  return loaded;
}

/** Replaces each of {@link lazyFiles} with functions that load it, and then call its functions. */
function lazyLoading(): Plugin {
  return {
    name: "lazy-loading",
    resolveId: (id) => (id.endsWith(original) ? id : undefined),
    load(id) {
      if (id.endsWith(original)) return { code: readFileSync(id.slice(0, -original.length), "utf8"), moduleType: "ts" };
      if (!lazyFiles.includes(id)) return undefined;
      const chunk = this.emitFile({ type: "chunk", id: id + original, preserveSignature: "allow-extension" });
      const loaded = `(loaded ??= loadChunk(import.meta.ROLLUP_FILE_URL_${chunk}))`;
      const stubs = exportedNames(id).map(
        (name) => `export function ${name}(...args) { return ${loaded}.${name}(...args); }`,
      );
      return `let loaded;\n${stubs.join("\n")}`;
    },
  };
}

function exportedNames(path: string): string[] {
  const entries = parseSync(path, readFileSync(path, "utf8")).module.staticExports.flatMap(({ entries }) => entries);
  // The overloads of a function repeat its name.
  return [...new Set(entries.filter(({ isType }) => !isType).map(({ exportName }) => exportName.name as string))];
}
