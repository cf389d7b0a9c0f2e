import assert from "node:assert/strict";
import { test } from "node:test";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { type AllowedDifference, allowedDifferences, allows, gatewayRows } from "./allowed-differences.ts";
import { type Case, canCarry, errorsAboveMessageLimit, nameOf, oversizedCases, valueCases } from "./cases.ts";
import { effectsOf, show } from "./compare.ts";
import { type Contracts, exportedContracts } from "./contracts.ts";
import { deploy } from "./deployment.ts";
import { fieldTypes, type SchemaKind } from "./field-types.ts";
import { type Outcome, play } from "./play.ts";
import { hopsOf, native, type Route } from "./routes.ts";

const seed = Number(process.env["SEED"] ?? 1);

/**
 * Registers the tests that compare routes with the native protocol.
 *
 * @param percent the size of the sample that `valueCases` draws
 * @returns the rows of the table that have allowed a difference, once the tests have run
 */
export function compareRoutes(routes: readonly Route[], percent: number): ReadonlySet<AllowedDifference> {
  const usedRows = new Set<AllowedDifference>();
  const rowsThroughGateway = [...allowedDifferences, ...gatewayRows];

  function register(subject: string, kind: SchemaKind, contracts: Contracts, cases: readonly Case[]): void {
    let nativeRun: Promise<Map<Case, Outcome>> | undefined;
    for (const route of [native, ...routes]) {
      const way = hopsOf(route)
        .map(({ name }) => name)
        .join(", a gateway and ");
      test(`${subject} of a ${kind} contract give the same result over ${way}`, async () => {
        nativeRun ??= playAll(native, contracts, cases);
        const expected = await nativeRun;
        const rows = route.back === undefined ? allowedDifferences : rowsThroughGateway;
        const failures: string[] = [];
        for (const [one, outcome] of route === native ? expected : await playAll(route, contracts, cases)) {
          const nativeOutcome = expected.get(one) as Outcome;
          const report = (fault: string): number =>
            failures.push(`${fault}: ${nameOf(one)}\n  native: ${show(nativeOutcome)}\n  here:   ${show(outcome)}`);
          // No row can allow this. Only a record and `any` declare every key.
          if (outcome.secretInReply && one.type !== "table" && one.type !== "anything") report("secret in reply");
          for (const effect of effectsOf(route, nativeOutcome, outcome)) {
            const difference = { route, kind, case: one, effect, outcome };
            const row = rows.find((candidate) => allows(candidate, difference));
            if (row === undefined) report(effect);
            else usedRows.add(row);
          }
        }
        assert.equal(failures.length, 0, `With SEED=${seed}:\n${failures.join("\n")}`);
      });
    }
  }

  const cases = valueCases(seed, percent);
  const contracts = exportedContracts(fieldTypes);
  register("values", "zod", contracts.zod, cases);
  register("values", "struct", contracts.struct, cases);
  // Each of these cases starts a server, which is faster with few methods.
  const small = exportedContracts({ text: fieldTypes.text });
  register("oversized messages", "zod", small.zod, oversizedCases);
  if (percent === 100) {
    register("oversized messages", "struct", small.struct, oversizedCases);
    register("oversized errors", "zod", small.zod, errorsAboveMessageLimit);
  }
  return usedRows;
}

async function playAll(route: Route, contracts: Contracts, cases: readonly Case[]): Promise<Map<Case, Outcome>> {
  const outcomes = new Map<Case, Outcome>();
  // Entities provoke warnings, which have their own tests.
  await warningsOf(async () => {
    const carried = cases.filter((one) => canCarry(route, contracts, one));
    for (const limits of new Set(carried.map((one) => one.limits))) {
      const deployment = await deploy(route, contracts, limits);
      try {
        for (const one of carried) if (one.limits === limits) outcomes.set(one, await play(deployment, one));
      } finally {
        await deployment.close();
      }
    }
  });
  return outcomes;
}
