// Follows docs/zod-contracts.md with its own files and commands. The page's script runs in Node.
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { freePort } from "../../../../tooling/free-port.ts";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { root } from "../../../../tooling/repository.ts";
import { installedPython } from "../../../../tooling/tools.ts";

const block = (text: string): string => codeBlock("docs/zod-contracts.md", text);
const linesOf = (text: string): string[] => block(text).trim().split("\n");
const nodeFlags = ["--conditions=pipit-source", "--import=tsx"];

/** The arguments of Node that stand for a command line of the guide. */
function pipitArguments(line: string): string[] {
  return [...nodeFlags, join(root, "packages/cli/src/bin.ts"), ...replaced(line, /^npx pipit /, "").split(" ")];
}

/** The checks of the guide's CI job, each with the label that skips it. */
const steps = block("name: Contracts")
  .split(/^ +- /m)
  .filter((step) => step.startsWith("run: npx pipit"))
  .map((step) => {
    const pattern =
      /^run: (.*)\s+(?:if: >-\s+\$\{\{ !contains\(github\.event\.pull_request\.labels\.\*\.name,\s+'(.+)'\) \}\}\s+)?$/;
    const [, command = "", skippedBy] = pattern.exec(step) ?? assert.fail(`The test cannot run this step: ${step}`);
    return { command, skippedBy };
  });

/** Creates a project with the guide's contract and its exports, committed, pushed and tagged. */
function createProject(t: TestContext) {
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
  const exportFiles = (): void => {
    for (const line of linesOf("npx pipit export")) run(process.execPath, ...pipitArguments(line));
  };
  const edit = (from: string, to: string): void => {
    write("api.ts", replaced(read("api.ts"), from, to));
    exportFiles();
  };
  const moveTag = (): void => git(...linesOf("git tag").map((line) => replaced(line, /^git /, "")));
  /** Runs the CI job for a pull request with these labels. Returns the output of the step that fails, if any. */
  const failureOfJob = (...labels: string[]): string => {
    for (const { command, skippedBy } of steps) {
      if (skippedBy !== undefined && labels.includes(skippedBy)) continue;
      const { status, stdout, stderr } = spawnSync(process.execPath, pipitArguments(command), {
        cwd,
        encoding: "utf8",
      });
      if (status !== 0) return `${command}\n${stdout}${stderr}`;
    }
    return "";
  };

  symlinkSync(join(root, "node_modules"), join(cwd, "node_modules"));
  write("package.json", '{ "type": "module" }');
  write("api.ts", block("// api.ts"));
  exportFiles();
  git("init -qb main", "init -q --bare origin.git", "remote add origin origin.git");
  git("add api.ts api.json api.proto", "commit -qm first", "push -q origin main");
  moveTag();
  return { cwd, write, read, run, git, exportFiles, edit, moveTag, failureOfJob };
}

test("the guide's page, Python caller and command line reach its server", async (t) => {
  const python = await installedPython("grpc", ["grpcio-tools==1.86.0", "grpcio-status==1.86.0"]);
  const { cwd, write, run } = createProject(t);
  const port = String(await freePort());
  for (const comment of ["// server.ts", "// page.ts", "# caller.py"]) {
    write(replaced(comment, /^\S+ /, ""), replaced(block(comment), "50051", port));
  }
  for (const line of linesOf("grpc_tools.protoc")) run(python, ...replaced(line, /^python /, "").split(" "));
  const server = spawn(process.execPath, [...nodeFlags, "server.ts"], { cwd, stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => server.kill());
  await once(server.stdout, "readable");
  assert.equal(run(process.execPath, ...nodeFlags, "page.ts"), "1152921504606846976n 2030\n");
  assert.equal(run(python, "caller.py"), "1152921504606846976 2030\nINVALID_ARGUMENT\n");
  const session = replaced(block("$ npx pipit template"), "50051", port).replace(/\\\n +/g, "");
  for (const step of session.split(/^\$ /m).slice(1)) {
    const [line = "", ...output] = step.split("\n");
    assert.equal(run(process.execPath, ...pipitArguments(line.replaceAll("'", ""))), output.join("\n"));
  }
});

test("the guide's CI job stops a lower max", (t) => {
  const { git, edit, failureOfJob } = createProject(t);
  assert.equal(failureOfJob(), "");
  edit("max(50)", "max(20)");
  const [finding = ""] = block("breaking: ").split("…");
  assert.ok(failureOfJob().includes(finding));

  // Only the clients of the last deployment may send 60 characters.
  edit("max(20)", "max(60)");
  git("commit -qam second", "push -q origin main");
  edit("max(60)", "max(50)");
  assert.match(failureOfJob(), /breaks Pipit clients of origin\/main/);
});

test("the guide's CI job stops a field that a merge has renumbered, and passes with the file from main", (t) => {
  const { write, read, git, exportFiles, edit, failureOfJob } = createProject(t);
  const [last, tip, discount] = ["max(50)", ", tip: z.number().optional()", ", discount: z.number().optional()"];
  git("branch discount");
  edit(last, last + tip);
  git("commit -qam tip", "push -q origin main", "checkout -q discount");
  edit(last, last + discount);
  git("commit -qam discount");
  assert.throws(() => git("merge main"), { stdout: /Merge conflict in api\.proto/ });

  git("checkout --ours api.ts api.json api.proto");
  write("api.ts", replaced(read("api.ts"), discount, discount + tip));
  exportFiles();
  assert.match(read("api.proto"), /discount = 2;\s+optional double tip = 3;/);
  assert.match(failureOfJob(), /api\.proto --against origin\/main\n.*Query\.tip/);

  git("checkout origin/main -- api.proto");
  exportFiles();
  assert.match(read("api.proto"), /tip = 2;\s+optional double discount = 3;/);
  assert.equal(failureOfJob(), "");
});

test("the label lets a deliberate break of Protobuf clients pass the guide's CI job, but no break of Pipit clients", (t) => {
  const { write, read, git, edit, moveTag, failureOfJob } = createProject(t);
  write("api.proto", replaced(read("api.proto"), "name = 1", "name = 2"));
  git("checkout -qb renumber", "commit -qam renumber");
  assert.match(failureOfJob(), /api\.proto --against oldest-deployed\n.*Query\.name/);
  assert.equal(failureOfJob("breaks-grpc"), "");

  edit("max(50)", "max(20)");
  assert.match(failureOfJob("breaks-grpc"), /api\.json --against origin\/main\n/);

  git("reset -q --hard", "push -q origin HEAD:main");
  assert.match(failureOfJob(), /api\.proto --against oldest-deployed\n/);
  moveTag();
  assert.equal(failureOfJob(), "");
});
