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

/** The release that this checkout is, or that its changesets lead to, and its commit: `1.7.0 (commit b0fe8183)`. */
export function pipitVersion(): string {
  const isEdited = git("status", "--porcelain", "--", "packages", "libs") !== "";
  const commit = git("rev-parse", "--short=8", "HEAD") || "unknown";
  return `${release()} (commit ${commit}${isEdited ? ", edited" : ""})`;
}

function release(): string {
  const [major = 0, minor = 0, patch = 0] = versionIn("packages/pipit").split(/[.+]/).map(Number);
  const changesets = readdirSync(new URL(".changeset", root))
    .filter((file) => file.endsWith(".md"))
    .map((file) => readFileSync(new URL(`.changeset/${file}`, root), "utf8"));
  const has = (bump: string): boolean => changesets.some((text) => new RegExp(`^\\S+: ${bump}$`, "m").test(text));
  if (has("major")) return `${major + 1}.0.0`;
  return has("minor") ? `${major}.${minor + 1}.0` : `${major}.${minor}.${has("patch") ? patch + 1 : patch}`;
}

function versionIn(folder: string): string {
  return (JSON.parse(readFileSync(new URL(`${folder}/package.json`, root), "utf8")) as { version: string }).version;
}

/** Returns what Git prints, or nothing outside a repository. */
function git(...args: readonly string[]): string {
  const { status, stdout } = spawnSync("git", args, { cwd: root, encoding: "utf8" });
  return status === 0 ? stdout.trim() : "";
}
