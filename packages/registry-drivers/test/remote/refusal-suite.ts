import assert from "node:assert/strict";
import { test } from "node:test";
import type { Registry } from "@pipit/core";
import { registration } from "../../../registry/test/registry-suite.ts";
import { untilListed } from "./reader-suite.ts";

/**
 * Tests that a refused update rejects and is undone.
 *
 * @param connect opens a registry in a part of the server that no other test uses
 * @param metadata what the driver or its server refuses
 */
export function refusalSuite(name: string, connect: () => Registry, metadata: Record<string, string>): void {
  test(`an update that ${name} refuses rejects, and later changes arrive`, { timeout: 120_000 }, async (t) => {
    const [writer, reader] = [connect(), connect()];
    t.after(() => Promise.all([writer.close(), reader.close()]));
    const lease = await writer.register({ ...registration("a"), metadata: { role: "old" } });
    await assert.rejects(lease.update({ metadata }), /Cannot update "a" in /);
    await lease.update({ weight: 3 });
    await lease.setServing(false);
    for (const registry of [writer, reader]) {
      await untilListed(registry, "old 3 draining", (one) => `${one.metadata["role"]} ${one.weight} ${one.state}`);
    }
  });
}
