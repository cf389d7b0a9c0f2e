import assert from "node:assert/strict";
import { createHook } from "node:async_hooks";
import { test } from "node:test";
import { systemClock } from "@pipit/core";
import { createServer } from "../src/index.ts";
import { ListeningTransport } from "./support/listening-transport.ts";

const skip = ("Bun" in globalThis || "Deno" in globalThis) && "Jest runs on Node";

test("a server is an open handle only from listen to close", { skip }, async () => {
  const [server, countOpen] = trackHandles(() => createServer());
  const created = countOpen();
  await server.listen({ transport: new ListeningTransport() });
  const listening = countOpen();
  await server.close();
  assert.deepEqual([created, listening, countOpen()], [0, 1, 0]);
});

test("a timer that is due is an open handle, unless it runs in the background", { skip }, () => {
  for (const background of [false, true]) {
    const [cancel, countOpen] = trackHandles(() => systemClock.after(0, () => {}, { background }));
    assert.equal(countOpen(), background ? 0 : 1);
    cancel();
  }
});

/** Runs `create`. Also returns a function that counts its async resources that Jest's `--detectOpenHandles` would list. */
function trackHandles<T>(create: () => T): [T, () => number] {
  const resources: { hasRef?(): boolean }[] = [];
  const hook = createHook({
    init(_id, type, _trigger, resource) {
      if (type !== "PROMISE" && type !== "RANDOMBYTESREQUEST") resources.push(resource);
    },
  }).enable();
  try {
    return [create(), () => resources.filter((resource) => resource.hasRef?.() !== false).length];
  } finally {
    hook.disable();
  }
}
