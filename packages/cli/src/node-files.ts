import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { UsageError } from "./command-line.ts";

/** Reads a file, or returns undefined if it does not exist. */
export function readIfThere(path: string): Uint8Array | undefined {
  try {
    return readFileSync(path);
  } catch (error) {
    if (/^(?:ENOENT|ENOTDIR|EISDIR)$/.test((error as NodeJS.ErrnoException).code ?? "")) return undefined;
    throw error;
  }
}

/** The maximum size of a file read from git. */
const maxGitBytes = 64 * 2 ** 20;

/**
 * Returns a function that reads files at a git revision.
 *
 * @param version a branch, tag or commit
 * @param beside any file in the repository
 * @throws UsageError if git is not installed, or the revision does not exist
 */
export function readFromGit(version: string, beside: string): (path: string) => Uint8Array | undefined {
  const isKnown = ["rev-parse", "--verify", "--quiet", "--end-of-options", `${version}^{commit}`];
  let commit: string;
  try {
    commit = execFileSync("git", isKnown, { cwd: dirname(beside), encoding: "utf8" }).trim();
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === "ENOENT";
    throw new UsageError(
      isMissing
        ? "Option --against needs git, which was not found on the PATH"
        : `Unknown git revision "${version}" for ${beside}${revisionHint(beside)}`,
      {
        cause: error,
      },
    );
  }
  return (path) => {
    const args = ["show", `${commit}:./${basename(path)}`];
    const { status, stdout } = spawnSync("git", args, { cwd: dirname(path), maxBuffer: maxGitBytes });
    return status === 0 ? stdout : undefined;
  };
}

function revisionHint(beside: string): string {
  const isShallow = git(beside, "rev-parse", "--is-shallow-repository");
  if (isShallow === undefined) return "\nThe file is not in a repository that git can read";
  if (isShallow !== "true") return "";
  return '\nThis is a shallow clone. Fetch that revision first; in GitHub Actions, check out with "fetch-depth: 0"';
}

/** Returns false only if git confirms that the revision lacks the file. */
export function existsInGit(revision: string, path: string): boolean {
  return git(path, "ls-tree", "--end-of-options", revision, `./${basename(path)}`) !== "";
}

/** Whether any commit of a file contains `text`. */
export function isInGitHistory(text: string, path: string): boolean {
  return Boolean(git(path, "log", "--all", "-1", "--format=%H", `-S${text}`, "--", basename(path)));
}

/** Runs git in the folder of a file. Returns its output, or undefined if it fails. */
function git(beside: string, ...args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync("git", args, { cwd: dirname(beside), encoding: "utf8" });
  return status === 0 ? stdout.trim() : undefined;
}
