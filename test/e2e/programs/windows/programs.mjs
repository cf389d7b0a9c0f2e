import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const { bin } = JSON.parse(readFileSync("node_modules/pipit/package.json", "utf8"));

/** The script of one of the package's commands. */
export const scriptOf = (command) => join("node_modules/pipit", bin[command]);

/** Runs Node, asserts its exit code, and returns its output. Under Wine, its standard streams must be files. */
export async function node(args, { input = "", exitCode = 0, env = {} } = {}) {
  writeFileSync("input", input);
  const [from, to] = [openSync("input", "r"), openSync("output", "w")];
  const child = spawn(process.execPath, args, { stdio: [from, to, to], env: { ...process.env, ...env } });
  const [code] = await once(child, "exit");
  for (const file of [from, to]) closeSync(file);
  const output = readFileSync("output", "utf8");
  assert.equal(code, exitCode, `${args.join(" ")}: ${output}`);
  return output;
}

/** Runs the `pipit` command, like {@link node}. */
export const pipit = (args, options) => node([scriptOf("pipit"), ...args], options);
