import assert from "node:assert/strict";
import { test } from "node:test";
import { policies } from "../support/policies.ts";
import { type Report, type Scenario, simulate } from "./simulation.ts";

const goals = {
  "calls leave": ({ before, during }) => during <= before / 5,
  "no more calls come": ({ before, during }) => during <= before + 0.05,
  "calls come back": ({ hasReturned }) => hasReturned,
  "a retry avoids the one broken host": ({ failedRetries }, { broken }) => broken === "zone" || failedRetries === 0,
} satisfies Record<string, (report: Report, scenario: Scenario) => boolean>;

/** A goal that some policies miss. The doc comment of each of them must say so. */
interface Limit {
  readonly goal: keyof typeof goals;
  /** Without this list, every policy has the limit, except those in `avoidsFailures`. */
  readonly policies?: readonly string[];
  readonly applies: (scenario: Scenario) => boolean;
}

const hashing = ["boundedLoad", "maglev", "rendezvous", "ringHash"];
/** These policies promise to leave a failing host without ejection. */
const avoidsFailures = ["peakEwma", "pickFirst"];

const limits: Record<string, Limit> = {
  "ignores failures without ejection": {
    goal: "calls leave",
    applies: ({ ejection }) => ejection === undefined,
  },
  "ejects only one of a few hosts by default": {
    goal: "calls leave",
    applies: ejectsTooFew,
  },
  "stays in a failing local zone": {
    goal: "calls leave",
    policies: [...hashing, "pickFirst"],
    applies: ({ broken, hasZone }) => broken === "zone" && hasZone,
  },
  "may sample two hosts that hang": {
    goal: "calls leave",
    policies: ["leastRequest"],
    applies: ({ broken, hasZone, failure }) => broken === "zone" && !hasZone && failure === "timeout",
  },
  "takes a host that fails quickly for idle": {
    goal: "no more calls come",
    policies: ["boundedLoad", "leastRequest"],
    applies: (scenario) => scenario.failure === "error" && (scenario.ejection === undefined || ejectsTooFew(scenario)),
  },
  "stays with the standby": {
    goal: "calls come back",
    policies: ["pickFirst"],
    applies: ({ broken, hasZone }) => broken === "host" || !hasZone,
  },
};

function ejectsTooFew({ broken, hasZone, ejection }: Scenario): boolean {
  return broken === "zone" && !hasZone && ejection !== undefined && ejection.maxPercent === undefined;
}

/** Tests every policy, with and without `zone` and `ejection`, for each given kind of failure and of caller. */
export function testOutages(seed: number, variants: readonly Pick<Scenario, "failure" | "hasRetries">[]): void {
  const scenarios = variants.flatMap((variant) => setups().map((setup) => ({ ...setup, ...variant })));
  for (const [name, policy] of Object.entries(policies)) {
    test(`${name} gets through an outage of ten minutes, but for its documented limits (seed ${seed})`, () => {
      const own = Object.entries(limits).filter(
        ([, limit]) => limit.policies?.includes(name) ?? !avoidsFailures.includes(name),
      );
      const unseen = new Set(own.map(([title]) => title));
      const missed: string[] = [];
      for (const scenario of scenarios) {
        const report = simulate(policy, scenario, seed);
        assert.ok(report.before > 0.2, `The hosts that break got ${report.before} of the calls`);
        for (const [goal, isReached] of Object.entries(goals)) {
          if (isReached(report, scenario)) continue;
          const excuses = own.filter(([, limit]) => limit.goal === goal && limit.applies(scenario));
          for (const [title] of excuses) unseen.delete(title);
          if (excuses.length === 0) missed.push(`${goal}: ${JSON.stringify(scenario)} gave ${JSON.stringify(report)}`);
        }
      }
      const advice = "If that is by design, say so in its doc comment, and in `limits` of test/outage/suite.ts";
      assert.ok(missed.length === 0, `${name} missed these goals. ${advice}:\n${missed.join("\n")}`);
      assert.deepEqual(
        [...unseen],
        [],
        `${name} does not have [${[...unseen].join(", ")}]: correct test/outage/suite.ts`,
      );
    });
  }
}

function setups(): Pick<Scenario, "broken" | "hasZone" | "ejection">[] {
  const usual = (["host", "zone"] as const).flatMap((broken) =>
    [false, true].flatMap((hasZone) => [undefined, {}].map((ejection) => ({ broken, hasZone, ejection }))),
  );
  // The README's advice for ejecting several hosts.
  return [...usual, { broken: "zone", hasZone: false, ejection: { maxPercent: 50 } }];
}
