import assert from "node:assert/strict";
import { test } from "node:test";
import { noBrowser, openPage } from "@pipit/nodes/browser";
import { createServer } from "pipit";
import { http } from "pipit/http";
import { show, times } from "../../../packages/conformance/test/support/temporal-values.ts";
import { pageScript, startSite } from "./lab-site.ts";
import { Clock } from "./temporal-contract.ts";
import type * as Page from "./temporal-page.ts";

declare const sendTimes: typeof Page.sendTimes;

const { origin } = await startSite(await pageScript(new URL("temporal-page.ts", import.meta.url)));

test("Temporal values keep their class between Chromium and Node", { skip: noBrowser, timeout: 120_000 }, async (t) => {
  const received: unknown[] = [];
  const echo = <T>(request: T): T => (received.push(request), request);
  await using server = createServer().handle(Clock, { zod: echo, codec: echo, types: echo });
  const { port } = await server.listen({ transport: http({ webSocket: true, origins: [origin] }) });
  const { page } = await openPage(t, origin);
  const replies = await page.evaluate((host) => sendTimes(host), `127.0.0.1:${port}`);
  const expected = show(Array(6).fill(times));
  assert.deepEqual([show(received), replies], [expected, expected]);
});
