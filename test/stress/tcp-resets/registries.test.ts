import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { filesUnder, root, workspaces } from "../../../tooling/repository.ts";
import { longRegistryRows, quickRegistryRows } from "./registry-rows.ts";
import { testResets } from "./reset-table.ts";

/** These functions open no sockets of their own. */
const withoutSockets = [
  "isRegistry",
  "memoryRegistry",
  "openRegistry",
  "parseRegistry",
  "remoteRegistry",
  "staticRegistry",
  "watchRegistry",
];

testResets(quickRegistryRows);

test("every registry that opens sockets has a row in the table of resets", () => {
  const functions = workspaces()
    .filter((workspace) => workspace.startsWith("packages/"))
    .flatMap((workspace) => filesUnder(`${workspace}/src`))
    .flatMap(
      (path) => readFileSync(join(root, path), "utf8").match(/(?<=^export (?:async )?function )\w+Registry\b/gm) ?? [],
    );
  const rows = [...quickRegistryRows, ...longRegistryRows].map(({ name }) => name.split(" ")[0]);
  assert.deepEqual(new Set(functions), new Set([...rows, ...withoutSockets]));
});
