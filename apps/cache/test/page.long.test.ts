import assert from "node:assert/strict";
import { after, test } from "node:test";
import { assertRealCode, noBrowser, openPage } from "@pipit/nodes/browser";
import { serveCachePage } from "../src/serve-page.ts";
import { startCache } from "../src/start-cache.ts";

/* The page in a browser, with three real nodes. */

test("a write shows on every node, even a partitioned one, and a killed node restarts", {
  skip: noBrowser,
}, async (t) => {
  const cache = await startCache();
  after(() => cache.close());
  const server = await serveCachePage(cache, 0);
  after(() => server.close());
  const { page, complaints } = await openPage(t, server.url);
  const node = (id: string) => page.locator(`section[aria-label="Node ${id}"]`);
  const shows = (id: string, text: string) => node(id).getByText(text, { exact: true }).waitFor();

  assert.match(await page.innerText("#intro"), /^A distributed cache .* Pipit/);
  await node("b").getByRole("button", { name: "Partition" }).click();
  await shows("b", "partitioned");
  await page.getByRole("textbox", { name: "Value" }).fill("<b>1 & 2</b>");
  await page.getByRole("button", { name: "Write to a" }).click();
  for (const id of ["a", "b", "c"]) await shows(id, "<b>1 & 2</b>");
  await node("b").getByRole("button", { name: "Recover" }).click();
  await shows("b", "running");
  await node("c").getByRole("button", { name: "Kill" }).click();
  await shows("c", "killed");
  await page.getByRole("button", { name: "Write 50 times" }).click();
  for (const id of ["a", "b"]) await shows(id, "number 50");
  await node("c").getByRole("button", { name: "Restart" }).click();
  await shows("c", "running");
  await shows("c", "number 50");
  assert.equal(await page.locator("#stale").textContent(), "0");
  await assertRealCode(page, new URL("../", import.meta.url), 2);
  assert.deepEqual(complaints, []);
});
