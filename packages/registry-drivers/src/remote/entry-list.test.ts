import assert from "node:assert/strict";
import { test } from "node:test";
import { EntryList } from "./entry-list.ts";

test("an instance that drains and deregisters between two lists is leaving, unlike one that vanishes", () => {
  const reported: string[][] = [];
  const list = new EntryList("quotes", {
    onEntries: (_, leaving) => reported.push([...(leaving ?? [])]),
    onIgnored: (name) => assert.fail(name),
  });
  const put = (id: string, draining = false): void =>
    list.put(id, JSON.stringify({ id, host: "h", port: 1, draining }));
  put("closes");
  put("crashes");
  list.notifier.notify();
  put("closes", true);
  list.delete("closes");
  list.delete("crashes");
  list.notifier.notify();
  list.notifier.notify();
  assert.deepEqual(reported, [[], ["closes"], []]);
});
