import assert from "node:assert/strict";
import { test } from "node:test";
import { guarantees } from "../guarantees/all.ts";
import { strictGuarantee } from "../guarantees/strict.ts";
import { runIn, testsOf } from "../support/suite.ts";
import { gatewayDifferences } from "./differences.ts";
import { forwardingGuarantee } from "./forwarding-guarantees.ts";
import { gatewayWorld } from "./gateway-world.ts";
import { type GatewayRoute, reasonToSkip } from "./routes.ts";

/** Runs every guarantee through a gateway. A test that differences.ts lists must fail, in the way that it says. */
export function holdsThroughGateway(routes: readonly GatewayRoute[]): void {
  const listed = gatewayDifferences.flatMap((difference) => difference.guarantees ?? []);
  // `strict` is the option of one server, and its tests have gateways of their own.
  const all = [...guarantees.filter((each) => each !== strictGuarantee), forwardingGuarantee];
  for (const route of routes) {
    for (const guaranteeTest of all.flatMap(testsOf)) {
      const { name, body } = guaranteeTest;
      const failing = listed.find((entry) => entry.test === name && (entry.on?.(route) ?? true));
      const title = `${failing === undefined ? "" : "differs: "}${name} [${route.front} to ${route.back}]`;
      test(title, { skip: reasonToSkip(route, guaranteeTest) ?? false }, async () => {
        const run = runIn(() => gatewayWorld(route), body);
        if (failing === undefined) return run;
        await run.then(
          () =>
            assert.fail(
              "This test passes through a gateway. Remove it from differences.ts, and from the manual if it is there",
            ),
          (error: Error) => assert.match(error.message, failing.failsWith),
        );
      });
    }
  }
}
