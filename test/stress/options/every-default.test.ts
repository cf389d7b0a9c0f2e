// Setting an option to its default changes nothing. The defaults are read from docs/options.md.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { isDeepStrictEqual, promisify } from "node:util";
import { sampleVariable } from "../../../tooling/sample.ts";
import type { Comparison } from "./sweep/compare-defaults.ts";
import { listDefaults } from "./sweep/documented-defaults.ts";

const skip = process.platform !== "linux" && "the sweep's virtual time needs Linux's immediate loopback delivery";

test("the documented defaults are read with their units and types", () => {
  const defaults = new Map(listDefaults().map(({ option, value }) => [`${option.owner}.${option.name}`, value]));
  assert.equal(defaults.get("ServerOptions.maxConnections"), 10_000);
  assert.equal(defaults.get("ConnectionLimits.maxMessageBytes"), 4 * 2 ** 20);
  assert.equal(defaults.get("ConnectionLimits.handshakeTimeoutMs"), 10_000);
  assert.equal(defaults.get("ResilienceOptions.hedge"), false);
  assert.equal(defaults.get("ConnectionOptions.connect"), "lazy");
  assert.equal(defaults.has("GossipRegistryOptions.advertise"), false);
  assert.deepEqual(
    [...defaults].filter(([, value]) => Number.isNaN(value)),
    [],
    "A default has an unknown unit",
  );
});

test("every option at its documented default acts as if it were left out", { skip }, async () => {
  // The sweep replaces parts of Node, so it has its own process. No variable tells it of a proxy or a cluster.
  const program = fileURLToPath(new URL("sweep/compare-defaults.ts", import.meta.url));
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ["--conditions=pipit-source", "--import", "tsx", program],
    {
      env: { [sampleVariable]: process.env[sampleVariable] },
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
