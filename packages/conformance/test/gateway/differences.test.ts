// The extended tests beside this file prove that each listed difference occurs. These hold the table against the manual and the suite.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { guarantees } from "../guarantees/all.ts";
import { testsOf } from "../support/suite.ts";
import { gatewayDifferences } from "./differences.ts";
import { hops } from "./hops.ts";
import { kinds } from "./leaks/kinds.ts";
import { type GatewayRoute, gatewayRoutes, reasonToSkip } from "./routes.ts";

const routes: readonly GatewayRoute[] = Object.values(gatewayRoutes).flat();

/** The first cells of the rows of a page's tables whose first column has this heading. */
function rowsUnder(file: string, heading: string): (string | undefined)[] {
  const page = readFileSync(new URL(`../../../../docs/${file}`, import.meta.url), "utf8");
  const tables = page.split("\n\n").filter((block) => block.startsWith(`| ${heading} |`));
  return tables.flatMap((table) => Array.from(table.matchAll(/^\| (.+?) \|/gm), ([, cell]) => cell).slice(1));
}

test("the manual invents no place that passes a gateway", () => {
  const all = [...Object.values(kinds.handler), ...Object.values(kinds.proxy)];
  const rows = rowsUnder("protocol-differences.md", "passes");
  assert.notEqual(rows.length, 0);
  assert.deepEqual(
    rows.filter((row) => !all.some(({ passesAs }) => passesAs === row)),
    [],
  );
});

test("the manual invents no difference of a gateway", () => {
  const rows = rowsUnder("protocol-differences.md", "what");
  assert.notEqual(rows.length, 0);
  assert.deepEqual(
    rows.filter((row) => !gatewayDifferences.some(({ name }) => name === row)),
    [],
  );
});

test("a test shows each difference of a gateway", () => {
  for (const { name, guarantees: failing = [], results = [], isOutsideSuites = false } of gatewayDifferences)
    assert.equal(failing.length + results.length === 0, isOutsideSuites, name);
});

test("each listed test of a guarantee exists, and runs on a route for which it is listed", () => {
  const tests = guarantees.flatMap(testsOf);
  for (const failing of gatewayDifferences.flatMap((difference) => difference.guarantees ?? [])) {
    const found = tests.find(({ name }) => name === failing.test);
    assert.ok(found !== undefined, `No test is named "${failing.test}"`);
    const running = routes.filter((route) => reasonToSkip(route, found) === undefined);
    assert.ok(
      running.some((route) => failing.on?.(route) ?? true),
      `No route runs "${failing.test}"`,
    );
  }
});

test("each protocol is before a gateway, and behind one", () => {
  const names = new Set(Object.keys(hops));
  assert.deepEqual(new Set(routes.map(({ front }) => front)), names);
  assert.deepEqual(new Set(routes.map(({ back }) => back)), new Set([...names, "fetch"]));
});
