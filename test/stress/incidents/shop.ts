// A shop of three levels, and the incidents of `npm run bench -- incidents`:
//
//   gateway -> front ×2 -> catalog ×3 (four calls a page), cart ×2, ads (optional)
import type { Code } from "pipit";
import type { Incident, Scenario } from "./scenario.ts";

/** An incident in the shop, and the period whose users are counted. */
export interface ShopIncident {
  readonly title: string;
  readonly scenario: Scenario;
  readonly period: readonly [fromMs: number, untilMs: number];
  /** The percentage of these users that Pipit must serve. Absent where the defaults cannot help. */
  readonly required?: number;
}

interface ShopOptions {
  readonly fanOut?: number;
  /** Whether the fronts are at 70 % of their capacity. The catalog is always at 60 %. */
  readonly hasBusyFronts?: boolean;
  readonly usersPerSecond?: number;
}

export function shop(incident: Incident, options: ShopOptions = {}): Scenario {
  const { fanOut = 4, hasBusyFronts = false, usersPerSecond = 10 } = options;
  const calls = [{ service: "catalog", fanOut }, { service: "cart" }, { service: "ads", optional: {} }];
  const services = {
    front: { instances: 2, calls, ...(hasBusyFronts ? { slots: 1, workMs: 140 } : { workMs: 5 }) },
    catalog: { instances: 3, slots: (fanOut * usersPerSecond) / 20, workMs: 90 },
    cart: { instances: 2, workMs: 20 },
    ads: { instances: 1, workMs: 20 },
  };
  return { services, usersPerSecond, incidents: [incident], endMs: incident.forMs };
}

export function errors(service: string, instances: number, code: Code, chance = 1): Incident {
  return { kind: "errors", service, instances, code, chance, forMs: 30_000 };
}

function during(incident: Incident, options?: ShopOptions): Pick<ShopIncident, "scenario" | "period"> {
  return { scenario: shop(incident, options), period: [0, incident.forMs] };
}

/** By their names for `--only`. */
export const shopIncidents: Readonly<Record<string, ShopIncident>> = {
  outage: {
    title: "the 40 s after a leaf's outage of 2 s",
    scenario: { ...shop({ ...errors("cart", 2, "internal"), forMs: 2_000 }, { hasBusyFronts: true }), endMs: 42_000 },
    period: [2_000, 42_000],
    required: 99,
  },
  tenant: {
    title: "others, while one tenant's calls fail",
    ...during({ kind: "tenant", code: "internal", burst: 12, everyMs: 10_000, forMs: 60_000 }, { hasBusyFronts: true }),
    required: 99,
  },
  flaky: {
    title: "a leaf fails 1 % of its calls, at a fan-out of 20",
    ...during(errors("catalog", 3, "unavailable", 0.01), { fanOut: 20 }),
    required: 99,
  },
  killed: {
    title: "one of two leaves is stopped",
    ...during({ kind: "stopped", service: "cart", instances: 1, forMs: 30_000 }),
    required: 99,
  },
  throwing: { title: "one of three leaves fails fast", ...during(errors("catalog", 1, "unknown")), required: 95 },
  denying: {
    title: "one of three leaves rejects every token",
    ...during(errors("catalog", 1, "unauthenticated")),
    required: 95,
  },
  hanging: {
    title: "one of two leaves hangs",
    ...during({ kind: "hanging", service: "cart", instances: 1, forMs: 30_000 }),
    required: 95,
  },
  "optional-stopped": {
    title: "an optional service is stopped",
    ...during({ kind: "stopped", service: "ads", instances: 1, forMs: 30_000 }),
    required: 99,
  },
  "optional-hanging": {
    title: "an optional service hangs, and its calls set no timeout",
    ...during({ kind: "hanging", service: "ads", instances: 1, forMs: 30_000 }),
  },
  spike: {
    title: "three times the load for one minute (ideal 56)",
    ...during({ kind: "spike", factor: 3, forMs: 60_000 }),
  },
  "long-spike": {
    title: "three times the load for four minutes (ideal 56)",
    ...during({ kind: "spike", factor: 3, forMs: 240_000 }),
    required: 45,
  },
};
