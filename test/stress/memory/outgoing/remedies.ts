/** Tests the limits that docs/limits.md tells a server to lower, and the cancellation of a client's own output. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { noSocketFiles } from "../../../../tooling/platform.ts";
import { eventually } from "../../../../tooling/until.ts";
import { contractsOf } from "./contract.ts";
import { measureMemory } from "./meter.ts";
import { ask, openScene, polling, startMeter } from "./scene.ts";
import { assertAtMost, bounds } from "./table.ts";

const { Files } = contractsOf(false);
const options = { skip: noSocketFiles };

const lowLimits = {
  "a low maxStreams bounds the replies of calls that start together": {
    limits: { maxStreams: 4 },
    bytes: 400_000,
    isBurst: true,
  },
  "a low maxUnsentBytes bounds the replies of calls that start in turn": {
    limits: { maxUnsentBytes: 64 * 1024 },
    bytes: 60_000,
    isBurst: false,
  },
};

/** Defines the tests of a multiplexed protocol's limits. */
export function testLowLimits(protocol: string): void {
  for (const [name, { limits, bytes, isBurst }] of Object.entries(lowLimits)) {
    test(`${protocol}: ${name}`, options, async (t) => {
      const scene = await openScene(t, { protocol, compress: false, options: { limits } });
      const files = scene.connect().service(Files);
      await files.write({ text: "" });
      const measure = await startMeter();
      scene.link.freeze();
      if (!isBurst) await ask("release", 0);
      for (let i = 0; i < 40; i++) {
        files.read({ bytes }).catch(() => {});
        await ask("settle");
      }
      await ask("release", 0);
      const { bufferBytes } = await measure();
      assertAtMost(bufferBytes, 4 * bytes * bounds.messageFactor, "bytes in buffers");
      assert.ok(bufferBytes >= bytes, "No reply is unsent");
    });
  }
}

/** Defines the test of a client whose server has stopped answering. */
export function testCancelledRequests(protocol: string): void {
  test(`${protocol}: a client frees its cancelled requests while the server stalls`, options, async (t) => {
    const scene = await openScene(t, { protocol, compress: false });
    const files = scene.connect().service(Files);
    const request = { text: "x".repeat(400_000) };
    await files.write(request);
    scene.link.freeze();
    const before = await measureMemory();
    for (let i = 0; i < 20; i++) {
      const caller = new AbortController();
      const cancelled = assert.rejects(files.write(request, { signal: caller.signal }), { code: "cancelled" });
      await ask("settle");
      caller.abort();
      await cancelled;
    }
    await eventually(async () => {
      const heldBytes = (await measureMemory()).bufferBytes - before.bufferBytes;
      assertAtMost(heldBytes, request.text.length * bounds.messageFactor, "bytes in buffers");
    }, polling);
  });
}
