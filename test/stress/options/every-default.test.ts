// Setting an option to its default changes nothing, so the source must not ask whether such an option is present.
// Reading the source also finds a case that only a rare situation shows. every-default.long.test.ts runs the options.
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../../tooling/repository.ts";
import { listDefaults } from "./sweep/documented-defaults.ts";
import { listOptions } from "./sweep/table.ts";

/** The comparisons with `undefined` that keep the rule, by reason. */
const exceptions: Readonly<Record<string, readonly string[]>> = {
  "It only decides whether to validate the value": ["reply-stores/src/database/options.ts: ttlMs"],
  "It is no option, and only has the name of one": [
    "protocol/src/session/server-session.ts: maxBytes",
    "registry/src/dns/dns-lookup.ts: ttlMs",
    "registry/src/dns/dns-registry.ts: ttlMs",
    "transport-tcp/src/sockets/listen.ts: maxStreams",
  ],
};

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

test("no option with a number or boolean as its default is compared with undefined", () => {
  const plain = listDefaults().filter(({ value }) => typeof value === "number" || typeof value === "boolean");
  // A name does not tell its option, so all options of that name must have such a default.
  // Names of one word, such as `size`, are left out: they are mostly those of other variables.
  const names = [...Map.groupBy(listOptions(), ({ name }) => name)]
    .filter(([name, all]) => all.length === plain.filter(({ option }) => option.name === name).length)
    .map(([name]) => name)
    .filter((name) => /[A-Z]/.test(name))
    .join("|");
  const presence = new RegExp(`\\b(${names})\\)? [!=]==? (?:undefined|null)`, "g");
  const cwd = join(root, "packages");
  const found = globSync("*/src/**/*.ts", { cwd, exclude: ["**/*.test.ts"] }).flatMap((file) =>
    Array.from(
      readFileSync(join(cwd, file), "utf8").matchAll(presence),
      ([, name]) => `${file.replaceAll("\\", "/")}: ${name}`,
    ),
  );
  assert.deepEqual([...new Set(found)].sort(), Object.values(exceptions).flat().sort());
});
