import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";

const root = new URL("../../", import.meta.url);

/** The installed version of an npm package. */
export function versionOf(name: string): string {
  return versionIn(`bench/node_modules/${name}`);
}

/** Names npm packages with their installed versions: `hono 4.13.28, zod 4.6.7`. */
export function versionsOf(...names: readonly string[]): string {
  return names.map((name) => `${name} ${versionOf(name)}`).join(", ");
}

/** The version of this checkout: `1.7.0`, or `1.7.0 with unreleased changes (b0fe8183)` if it has changesets or edited packages. */
export function pipitVersion(): string {
  const version = versionIn("packages/pipit").replace(/\+.*/, "");
  const hasChangesets = readdirSync(new URL(".changeset", root)).some((file) => file.endsWith(".md"));
  const isEdited = git("status", "--porcelain", "--", "packages", "libs") !== "";
  if (!hasChangesets && !isEdited) return version;
  const commit = git("rev-parse", "--short=8", "HEAD") || "unknown commit";
  return `${version} with unreleased changes (${commit}${isEdited ? ", edited" : ""})`;
}

function versionIn(folder: string): string {
  return (JSON.parse(readFileSync(new URL(`${folder}/package.json`, root), "utf8")) as { version: string }).version;
}

/** Returns what Git prints, or nothing outside a repository. */
function git(...args: readonly string[]): string {
  const { status, stdout } = spawnSync("git", args, { cwd: root, encoding: "utf8" });
  return status === 0 ? stdout.trim() : "";
}
