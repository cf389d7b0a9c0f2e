// Setting an option to its default changes nothing. The defaults are read from docs/options.md.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual, promisify } from "node:util";
import type { Comparison } from "./sweep/compare-defaults.ts";

const skip = process.platform !== "linux" && "the sweep's virtual time needs Linux's immediate loopback delivery";

test("every option at its documented default acts as if it were left out", { skip }, async () => {
  // The sweep replaces parts of Node, so it has its own process. No variable tells it of a proxy or a cluster.
  const program = fileURLToPath(new URL("sweep/compare-defaults.ts", import.meta.url));
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ["--conditions=pipit-source", "--import", "tsx", program],
    {
      env: {},
      maxBuffer: Infinity,
    },
  );
  const comparisons = stdout
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line) as Comparison);
  const differing = comparisons.filter(({ set, unset }) => !isDeepStrictEqual(set, unset));
  assert.deepEqual(differing, []);
});
