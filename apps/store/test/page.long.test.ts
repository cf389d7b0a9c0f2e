import assert from "node:assert/strict";
import { test } from "node:test";
import { assertRealCode, noBrowser, openPage } from "@pipit/nodes/browser";
import { serveStorePage } from "../src/serve-page.ts";
import { startStore } from "../src/start-store.ts";

/* The page in a browser, with three real nodes. */

test("the page shows a write at every node, corruption and its repair, and both sides of a partition", {
  skip: noBrowser,
}, async (t) => {
  const store = await startStore();
  t.after(() => store.close());
  const server = await serveStorePage(store, 0);
  t.after(() => server.close());
  const { page, complaints } = await openPage(t, server.url);
  const node = (id: string) => page.locator(`section[aria-label="Node ${id}"]`);
  const shows = (id: string, text: string) => node(id).getByText(text, { exact: true }).waitFor();
  const write = async (id: string, value: string) => {
    await page.getByRole("textbox", { name: "Value" }).fill(value);
    await page.getByRole("button", { name: `Write to ${id}` }).click();
  };

  assert.match(await page.innerText("#intro"), /^A replicated key-value store.* Pipit/);
  await write("a", "<i>1</i>");
  for (const id of ["a", "b", "c"]) await shows(id, "<i>1</i>");
  await node("b").getByRole("button", { name: "Corrupt a row" }).click();
  await page.getByText(/was corrupt on b, and was repaired from [ac]/).waitFor();
  await node("c").getByRole("button", { name: "Partition" }).click();
  await shows("c", "partitioned");
  await write("a", "one side");
  await write("c", "other side");
  await shows("b", "one side");
  await shows("c", "other side");
  await page.locator("#equal").getByText("diverged").waitFor();
  await node("c").getByRole("button", { name: "Recover" }).click();
  for (const id of ["a", "b"]) await shows(id, "other side");
  await page.locator("#equal").getByText("in sync", { exact: true }).waitFor();
  await assertRealCode(page, new URL("../", import.meta.url), 2);
  assert.deepEqual(complaints, []);
});
