// Turbo skips a test task whose inputs have not changed. A file that is missing from the inputs could break a test unnoticed.
import assert from "node:assert/strict";
import { posix } from "node:path";
import { test } from "node:test";
import { root } from "../../tooling/repository.ts";
import { run } from "../../tooling/run.ts";
import { filesOfTask, testTasks } from "../../scripts/support/test-files.ts";

interface Task {
  readonly taskId: string;
  readonly task: string;
  readonly hash: string;
  readonly command: string;
  readonly directory: string;
  readonly inputs: Readonly<Record<string, string>>;
  readonly dependencies: readonly string[];
}

async function planFor(runtime: string, names = [...testTasks, "test:scripts"]): Promise<Task[]> {
  const env = { PIPIT_TEST_RUNTIME: runtime };
  const { ok, output } = await run("turbo", ["run", ...names, "--dry=json"], { cwd: root, env });
  assert.ok(ok, output);
  return JSON.parse(output.slice(output.indexOf("{"), output.lastIndexOf("}") + 1)).tasks;
}

const plan = await planFor("v20");
const folderOf = (task: Task) => `${task.directory.replaceAll("\\", "/")}/`;

/** The files in a task's hash: its own inputs, and those of the tasks that it depends on. */
function inputsOf(start: Task) {
  const reached = new Set([start]);
  for (const { dependencies } of reached) {
    for (const task of plan) if (dependencies.includes(task.taskId)) reached.add(task);
  }
  return new Set(
    [...reached].flatMap((task) => Object.keys(task.inputs).map((path) => posix.join(".", folderOf(task), path))),
  );
}

const tasks = plan
  .filter(({ task }) => testTasks.includes(task))
  .map((task) => ({ ...task, files: filesOfTask(task.task).filter((path) => path.startsWith(folderOf(task))) }))
  .filter(({ files }) => files.length > 0)
  .map((task) => ({ ...task, hashed: inputsOf(task) }));
const rerunBy = (path: string) => tasks.filter(({ hashed }) => hashed.has(path)).map(({ taskId }) => taskId);

test("every test task has a script, and reruns after a change in its tests, any package's code or the manual", () => {
  for (const { taskId, command, files, hashed } of tasks) {
    assert.match(command, /scripts\/test\.ts/);
    for (const path of [...files, "packages/grpc/src/index.ts", "docs/spec/wire-protocol.md"])
      assert.ok(hashed.has(path), `${taskId}: ${path}`);
  }
});

test("a test file or a benchmark does not rerun unrelated tests", () => {
  assert.ok(rerunBy("packages/codec/test/vectors.test.ts").every((id) => id.startsWith("@pipit/codec#")));
  assert.deepEqual(rerunBy("scripts/bench.ts"), []);
});

test("another runtime reruns every task", async () => {
  const hashes = new Set((await planFor("v24")).map(({ hash }) => hash));
  const cached = plan.filter(({ hash }) => hashes.has(hash)).map(({ taskId }) => taskId);
  assert.deepEqual(cached, []);
});

test("a source file is an input of its package's build, and no test file is", async () => {
  const builds = await planFor("v20", ["build"]);
  const inputs = builds
    .filter(({ command }) => command.includes("scripts/build.ts"))
    .flatMap((task) => Object.keys(task.inputs).map((path) => posix.join(folderOf(task), path)));
  assert.ok(inputs.includes("packages/http/src/server/router.ts"));
  assert.deepEqual(
    inputs.filter((path) => path.endsWith(".test.ts")),
    [],
  );
});
