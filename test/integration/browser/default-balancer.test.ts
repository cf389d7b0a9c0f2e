// Browser bundles have a default balancer without statistics.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { runInThisContext } from "node:vm";
import { build } from "esbuild";
import type * as Pipit from "pipit";
import { roundRobin } from "pipit/balancer";
import { webSocket } from "pipit/http/client";
import { Lab } from "./contract.ts";

test("in a browser bundle, zone, ejection and breaker need a balancer", async () => {
  const { outputFiles } = await build({
    stdin: {
      contents: 'export { createClient } from "pipit"',
      resolveDir: fileURLToPath(new URL(".", import.meta.url)),
    },
    conditions: ["pipit-source"],
    bundle: true,
    globalName: "pipit",
    write: false,
  });
  const { createClient } = runInThisContext(`(() => { ${outputFiles[0]?.text}; return pipit; })()`) as typeof Pipit;
  const base = { target: "ws://127.0.0.1:1", transport: webSocket({ WebSocket: Object as never }) };
  const needsBalancer = { name: "TypeError", message: /in a browser.*pass a balancer/ };
  for (const option of [{ zone: "a" }, { ejection: {} }, { breaker: { failures: 1 } }]) {
    assert.throws(() => createClient({ ...base, ...option }), needsBalancer);
    await createClient({ ...base, ...option, balancer: roundRobin }).close();
  }
  const client = createClient({ ...base, ejection: false, breaker: false });
  assert.throws(() => client.service(Lab, { breaker: {} }), needsBalancer);
  assert.throws(() => client.service(Lab, { methods: { echo: { ejection: {} } } }), needsBalancer);
  client.service(Lab, { breaker: {}, balancer: roundRobin });
  await client.close();
});
