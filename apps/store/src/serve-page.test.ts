// Runs in its own process: it mocks `setInterval`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { RunningNodes } from "@pipit/nodes";
import { frameMs } from "@pipit/nodes/page";
import { captureWarnings } from "../../../tooling/warnings.ts";
import { serveStorePage } from "./serve-page.ts";

test("the page asks for the digest of a small table in every frame, and rarely for that of a large one", async (t) => {
  await using _warnings = await captureWarnings(/MockTimers/);
  t.mock.timers.enable({ apis: ["setInterval"] });
  const states = [3, 100_000].map((rows) => t.mock.fn(() => ({ rows, digest: "", newest: [], repairs: [] })));
  const nodes = states.map((state, i) => ({
    id: String(i),
    process: { state: "running" },
    client: { service: () => ({ put: () => ({}), state }) },
  }));
  const page = await serveStorePage({ nodes } as unknown as RunningNodes, 0);
  t.after(() => page.close());
  for (let frame = 0; frame < 60; frame++) {
    t.mock.timers.tick(frameMs);
    await setImmediate();
  }
  assert.deepEqual(
    states.map(({ mock }) => mock.callCount()),
    [60, 2],
  );
});
