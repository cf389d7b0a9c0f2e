// Gives every option the values that configuration yields. sweep/main.ts says how to try a single option.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { before, describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { exceptions } from "./sweep/exceptions.ts";
import type { Result } from "./sweep/main.ts";
import { usesOf } from "./sweep/sites.ts";
import { listOptions } from "./sweep/table.ts";
import { show, valuesFor } from "./sweep/values.ts";

const skip = process.platform !== "linux" && "the sweep's virtual time needs Linux's immediate loopback delivery";

const excepted = Object.values(exceptions)
  .flatMap((options) => Object.entries(options))
  .flatMap(([option, values]) => values.map((value) => `${option} = ${show(value)}`));

const nameOf = ({ option, value }: Result): string => `${option} = ${value}`;

/** The sweep replaces parts of Node, so it has its own process. No variable tells it of a proxy or a cluster. */
async function runSweep(): Promise<Result[]> {
  const args = [
    "--conditions=pipit-source",
    "--import",
    "tsx",
    fileURLToPath(new URL("sweep/main.ts", import.meta.url)),
  ];
  const { stdout } = await promisify(execFile)(process.execPath, args, {
    env: {},
    maxBuffer: Infinity,
    timeout: 3_000_000,
  });
  return stdout
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as Result);
}

describe("the values that configuration yields", { skip }, () => {
  let results: Result[] = [];
  before(async () => {
    results = await runSweep();
  });

  test("each is tried at every use of every option", () => {
    const counts = listOptions().map((option) => valuesFor(option).length * Object.keys(usesOf(option)).length);
    assert.equal(
      results.length,
      counts.reduce((sum, count) => sum + count),
    );
  });

  test("each does what a person means, or an error names the option", () => {
    const faults = results.flatMap((result) => {
      const { verdict, site } = result;
      return verdict.type === "wrong" && !excepted.includes(nameOf(result))
        ? [`${nameOf(result)} ${site}: ${verdict.why}`]
        : [];
    });
    assert.deepEqual(faults, []);
  });

  test("no exception is outdated", () => {
    const wrong = new Set(results.filter(({ verdict }) => verdict.type === "wrong").map(nameOf));
    assert.deepEqual(
      excepted.filter((name) => !wrong.has(name)),
      [],
    );
  });

  test("none leads to a foreign address, or ends the process", () => {
    const harmful = results.filter(({ outcome }) => outcome.blocked.length > 0 || outcome.crash !== undefined);
    assert.deepEqual(harmful.map(nameOf), []);
  });
});
