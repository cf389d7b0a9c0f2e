// The exit codes of a process whose standard output cannot be written.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync } from "node:fs";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { createServer, serverStream, service, string, struct } from "pipit";
import { modulesFolder } from "../peers/modules-folder.ts";
import { writeIn } from "./project.ts";

const folder = modulesFolder();
const bin = fileURLToPath(new URL("../src/bin.ts", import.meta.url));

/** Runs the command with its output on a file descriptor, or on a pipe that is closed at once. */
async function run(output: number | "pipe", ...args: string[]): Promise<{ code: number | null; errors: string }> {
  const flags = ["--conditions=pipit-source", "--import", "tsx", "--no-warnings"];
  const child = spawn(process.execPath, [...flags, bin, ...args], { stdio: ["ignore", output, "pipe"] });
  child.stdout?.destroy();
  const [errors] = await Promise.all([text(child.stderr ?? assert.fail()), once(child, "exit")]);
  return { code: child.exitCode, errors };
}

test("behind a closed pipe, a check keeps its exit code", async () => {
  const source = `import { service, string, struct, unary } from "pipit";
    export const S = service("S", { find: unary(struct({ id: string }), string) });`;
  const contract = writeIn(folder, "api.mjs", source);
  for (const [type, code] of Object.entries({ i32: 1, string: 0 })) {
    const file = writeIn(folder, "api.thrift", `service S { string find(1: ${type} id) }`);
    assert.deepEqual(await run("pipe", "check", contract, file), { code, errors: "" });
  }
});

test("behind a closed pipe, endless commands end with 0, and a failed health check with 1", async () => {
  const Feed = service("Feed", { watch: serverStream(struct({}), string) });
  await using server = createServer({ reflection: true }).handle(Feed, {
    async *watch(_request, { signal }) {
      yield "first";
      if (!signal.aborted) await once(signal, "abort");
    },
  });
  const address = `127.0.0.1:${(await server.listen({ host: "127.0.0.1", port: 0 })).port}`;
  assert.deepEqual(await run("pipe", "call", address, "Feed/watch"), { code: 0, errors: "" });
  assert.deepEqual(await run("pipe", "health", address, "--watch"), { code: 0, errors: "" });
  await server.setServing(false);
  assert.deepEqual(await run("pipe", "health", address), { code: 1, errors: "" });
});

test("any other failed write is reported, and exits with 1", async (t) => {
  const readOnly = openSync(writeIn(folder, "output.txt", ""), "r");
  t.after(() => closeSync(readOnly));
  const { code, errors } = await run(readOnly, "help");
  assert.equal(code, 1);
  assert.match(errors, /^Cannot write the output: /);
});
