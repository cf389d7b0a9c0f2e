import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { Inspection } from "../src/contracts/index.ts";
import { startSystem } from "../src/supervisor/start-system.ts";

/* A process may get calls before gossip has told it of the services that it needs. Starting those late has that effect. */

const planPath = fileURLToPath(new URL("../data/line.json", import.meta.url));
const counts = { stations: 0, inspection: 1, charts: 0, "non-conformance": 0, operators: 0 };

test("a measurement is recorded although the inspection has not yet found the charts", async (t) => {
  const system = await startSystem({ planPath, counts });
  t.after(() => system.close());
  const inspection = system.client.service(Inspection, { waitForReady: true, timeoutMs: 60_000 });
  await inspection.plan({});
  const measurement = { station: "a", sequence: 1, characteristic: "shaft diameter", value: 25, time: new Date() };
  const [reply] = await Promise.all([inspection.submit([measurement]), system.supervisor.add("charts")]);
  assert.equal(reply.recorded, 1);
});
