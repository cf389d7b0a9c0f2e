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
        : `Unknown git revision "${version}" for ${beside}`,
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
