import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";

const root = new URL("../../", import.meta.url);

/** The installed version of an npm package. */
export function versionOf(name: string): string {
  return versionIn(`bench/node_modules/${name}`);
}

/** Names npm packages with their installed versions: `hono 4.13.28, zod 4.6.7`. */
export function versionsOf(...names: readonly string[]): string {
  return names.map((name) => `${name} ${versionOf(name)}`).join(", ");
}

/** The commit of this checkout: `commit b0fe8183`, or `commit b0fe8183 with edits`. */
export function pipitCommit(): string {
  const isEdited = git("status", "--porcelain", "--", "packages") !== "";
  return `commit ${git("rev-parse", "--short=8", "HEAD") || "unknown"}${isEdited ? " with edits" : ""}`;
}

function versionIn(folder: string): string {
  return (JSON.parse(readFileSync(new URL(`${folder}/package.json`, root), "utf8")) as { version: string }).version;
}

/** Returns what Git prints, or nothing outside a repository. */
function git(...args: readonly string[]): string {
  const { status, stdout } = spawnSync("git", args, { cwd: root, encoding: "utf8" });
  return status === 0 ? stdout.trim() : "";
}
