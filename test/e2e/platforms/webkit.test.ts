// Runs both clients in WebKitGTK, which has Safari's engine but another network stack.
import assert from "node:assert/strict";
import { test } from "node:test";
import { pageScript, startSite } from "../../integration/browser/lab-site.ts";
import { scenarios } from "../../integration/browser/scenarios.ts";
import { openInWebKit } from "../support/webdriver.ts";

const site = await startSite(await pageScript(new URL("../support/webkit-page.ts", import.meta.url)));

test("WebKit", async (t) => {
  const evaluate = await openInWebKit(t, site.origin);
  for (const [name, step, expected] of [
    [
      "fetch: replies, cookies, errors and deadlines",
      "unary",
      [{ text: "grüß 🐦" }, { text: "session=secret" }, "empty", "deadline_exceeded"],
    ],
    ["fetch: items arrive while a stream is open, and leaving it cancels the handler", "openStream", "ab"],
    ["fetch: a stream of large items", "download", 20],
    ["fetch: a file is uploaded", "uploadFile", ["Grüße.txt", "text/plain", "a\n🐦"]],
    ["WebSocket: file.stream() is uploaded", "uploadStream", { count: 20 }],
  ] as const) {
    await t.test(name, async () => assert.deepEqual(await evaluate(`steps.${step}()`), expected));
  }
  for (const name of Object.keys(scenarios)) {
    await t.test(`WebSocket: ${name}`, async () => {
      site.counters.clear();
      await evaluate(`lab.scenarios[${JSON.stringify(name)}](lab.overWebSocket("/rpc"))`);
    });
  }
  await t.test("await using closes a client", async () => {
    assert.match((await evaluate("steps.dispose()")) as string, /client (is|was) closed/i);
  });
});
