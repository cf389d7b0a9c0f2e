// A user's git repository, with the manual's commands and its CI job.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import { root } from "../../../tooling/repository.ts";
import { pipit } from "../test/pipit.ts";

/** Returns the guide's code block that contains `text`. */
export const block = (text: string): string => codeBlock("docs/protobuf.md", text);
const linesOf = (text: string): string[] => block(text).trim().split("\n");

const tagCommands = codeBlock("docs/changing-contracts.md", "git tag").trim().split("\n");

/** The checks of the guide's CI job. */
const steps = codeBlock("docs/changing-contracts.md", "name: Contracts")
  .split(/^ +- /m)
  .filter((step) => step.startsWith("run: npx pipit"))
  .map((step) => /^run: (.*)\s+$/.exec(step)?.[1] ?? assert.fail(`The test cannot run this step: ${step}`));

/** A repository whose remote is `origin`. */
export interface Project {
  readonly cwd: string;
  readonly write: (name: string, text: string) => void;
  readonly read: (name: string) => string;
  readonly run: (program: string, ...args: string[]) => string;
  readonly git: (...lines: string[]) => void;
  /** Runs a line that starts with `npx pipit`, and asserts that it succeeds. */
  readonly runPipit: (line: string) => Promise<void>;
  readonly exportFiles: () => Promise<void>;
  /** Replaces a part of the contract, and exports it. */
  readonly edit: (from: string, to: string) => Promise<void>;
  /** Makes `HEAD` the oldest deployed revision. */
  readonly moveTag: () => void;
  /** Runs the CI job. Returns the command and output of the step that fails, if any. */
  readonly failureOfJob: () => Promise<string>;
}

/** Creates a project with a contract and its exports, committed, pushed and tagged. */
export async function createProject(t: TestContext, contract: string = block("// api.ts")): Promise<Project> {
  const cwd = mkdtempSync(join(tmpdir(), "pipit-guide-"));
  t.after(() => rmSync(cwd, { recursive: true }));
  const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text);
  const read = (name: string): string => readFileSync(join(cwd, name), "utf8");
  const run = (program: string, ...args: string[]): string =>
    execFileSync(program, args, { cwd, encoding: "utf8", stdio: "pipe" });
  const git = (...lines: string[]): void => {
    const settings = ["-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"];
    for (const line of lines) run("git", ...settings, ...line.split(" "));
  };
  let commands = 0;
  /** Runs the command in this process, since starting a hundred would take minutes. */
  const failureOf = async (line: string): Promise<string> => {
    // Node caches modules, so each command gets a copy of the contract.
    const copy = `contract${++commands}.mjs`;
    write(copy, read("api.ts"));
    const args = replaced(line, /^npx pipit (\w+) api\.ts/, `$1 ${copy}`).split(" ");
    const previous = process.cwd();
    process.chdir(cwd);
    const { code, out, errors } = await pipit(args).finally(() => process.chdir(previous));
    return code === 0 ? "" : `${line}\n${out}${errors}`.replaceAll(copy, "api.ts");
  };
  const runPipit = async (line: string): Promise<void> => assert.equal(await failureOf(line), "");
  const exportFiles = async (): Promise<void> => {
    for (const line of linesOf("npx pipit export")) await runPipit(line);
  };
  const edit = (from: string, to: string): Promise<void> => {
    write("api.ts", replaced(read("api.ts"), from, to));
    return exportFiles();
  };
  const moveTag = (): void => git(...tagCommands.map((line) => replaced(line, /^git /, "")));
  const failureOfJob = async (): Promise<string> => {
    for (const step of steps) {
      const failure = await failureOf(step);
      if (failure !== "") return failure;
    }
    return "";
  };

  symlinkSync(join(root, "node_modules"), join(cwd, "node_modules"));
  write("package.json", '{ "type": "module" }');
  write("api.ts", contract);
  await exportFiles();
  git("init -qb main", "init -q --bare origin.git", "remote add origin origin.git");
  git("add api.ts api.json api.proto", "commit -qm first", "push -q origin main");
  moveTag();
  return { cwd, write, read, run, git, runPipit, exportFiles, edit, moveTag, failureOfJob };
}
