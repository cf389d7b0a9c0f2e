/* oxlint-disable no-restricted-imports -- the benchmark runs the scenarios of the tests */
import type { Platform } from "../../test/stress/incidents/platform.ts";
import type { Report } from "../../test/stress/incidents/play.ts";
import type { Scenario } from "../../test/stress/incidents/scenario.ts";
import { errors, type ShopIncident, shop, shopIncidents } from "../../test/stress/incidents/shop.ts";
import { pipitWithTarget, platforms } from "./platforms.ts";

const promptMs = 2_000;
const targetLatencyMs = 1_000;

/** A row of the table: a scenario, and the platforms that play it, by their column. */
export interface Row {
  readonly title: string;
  readonly scenario: Scenario;
  readonly platforms: Readonly<Record<string, Platform>>;
  cellOf(report: Report): string;
}

/** The rows, by their names for `--only`. */
export const rows: Readonly<Record<string, Row>> = {
  ...Object.fromEntries(Object.entries(shopIncidents).map(([name, incident]) => [name, usersServed(incident)])),
  "target-latency": {
    ...usersServed(shopIncidents["spike"] as ShopIncident),
    title: `the spike of one minute, with \`targetLatencyMs: ${targetLatencyMs}\` on the front`,
    platforms: { Pipit: pipitWithTarget(targetLatencyMs) },
  },
  "retry-load": {
    title: "load on a leaf that is down, ÷ its usual load",
    scenario: shop(errors("catalog", 3, "unavailable")),
    platforms,
    cellOf: (report) => report.load("catalog").toFixed(1),
  },
};

function usersServed({ title, scenario, period }: ShopIncident): Row {
  const cellOf = (report: Report): string =>
    [Infinity, promptMs].map((withinMs) => report.served(...period, withinMs).toFixed(0)).join(" / ");
  return { title, scenario, platforms, cellOf };
}
