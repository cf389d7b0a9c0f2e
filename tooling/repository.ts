import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The root folder of the repository. */
export const root: string = fileURLToPath(new URL("../", import.meta.url));

/** All files under `folder`, sorted. Paths are relative to the root, with `/`. Empty if the folder does not exist. */
export function filesUnder(folder: string): string[] {
  const start = join(root, folder);
  if (!existsSync(start)) return [];
  return readdirSync(start, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(root.length).replaceAll("\\", "/"))
    .filter((path) => !path.includes("node_modules/"))
    .sort();
}

/** The folders directly below `folder` that have a `package.json`: `packages/codec`, … */
export function projectsUnder(folder: string): string[] {
  return readdirSync(join(root, folder))
    .sort()
    .map((name) => `${folder}/${name}`)
    .filter((path) => existsSync(join(root, path, "package.json")));
}

/** The folders of all workspaces. */
export function workspaces(): string[] {
  return [...["packages", "libs", "apps"].flatMap(projectsUnder), "test"];
}

/** The folders of the tests that need no third-party program. Not all of them exist. */
export function testFolders(): string[] {
  return workspaces().flatMap((workspace) =>
    (workspace === "test" ? ["integration", "recipes", "repository", "stress"] : ["src", "test"]).map(
      (folder) => `${workspace}/${folder}`,
    ),
  );
}

/** A package that gets published. */
export interface PublicPackage {
  /** The name on npm: `@pipit/codec`. */
  readonly name: string;
  /** Relative to the root: `packages/codec`. */
  readonly folder: string;
  readonly version: string;
  readonly dependencies: readonly string[];
  /** What its users install beside it. */
  readonly peers: readonly string[];
  /** Import specifiers of its entry points: `pipit`, `pipit/testing`. */
  readonly entries: readonly string[];
}

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly private?: boolean;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly exports?: Readonly<Record<string, unknown>>;
}

/** Every package under `packages/`, in order of folder name. */
export function publicPackages(): PublicPackage[] {
  return projectsUnder("packages").flatMap((folder) => {
    const manifest = JSON.parse(readFileSync(join(root, folder, "package.json"), "utf8")) as Manifest;
    if (manifest.private === true) return [];
    const { name, version } = manifest;
    const entries = Object.keys(manifest.exports ?? {})
      .filter((path) => !path.endsWith(".json"))
      .map((path) => name + path.slice(1));
    const dependencies = Object.keys(manifest.dependencies ?? {});
    return [{ name, folder, version, dependencies, peers: Object.keys(manifest.peerDependencies ?? {}), entries }];
  });
}
