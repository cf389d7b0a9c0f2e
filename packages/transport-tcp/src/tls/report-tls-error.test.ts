import assert from "node:assert/strict";
import { test } from "node:test";
import { warningsOf } from "../../../../tooling/warnings.ts";
import { tlsErrorReporter } from "./report-tls-error.ts";

test("without onTlsError, each failed reload is a warning, but a failed handshake is none", async () => {
  const report = tlsErrorReporter({});
  const warnings = await warningsOf(() => {
    for (const type of ["reload", "handshake", "reload"] as const) report({ type, error: new Error(`no ${type}`) });
  });
  assert.deepEqual(
    warnings.map((text) => text.split(": ").at(-1)),
    ["no reload", "no reload"],
  );
});
