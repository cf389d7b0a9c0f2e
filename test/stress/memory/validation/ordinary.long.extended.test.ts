// Ordinary requests of the largest size pass in a small container, one after another and beside small calls.
import assert from "node:assert/strict";
import { test } from "node:test";
import { bundled } from "../../../../packages/conformance/test/support/bundle.ts";
import { memories, startMeasured } from "../measured-server.ts";
import { shapes } from "./ordinary-shapes.ts";

/** How often each request is sent. Each finds the garbage of the one before it. */
const repeats = Number(process.env["REPEATS"] ?? 3);

test("a container of 512 MB with 100 MB of data admits 4 MiB of each ordinary shape", async (t) => {
  await using program = await bundled(new URL("./ordinary-server.ts", import.meta.url));
  const server = await startMeasured(t, program.path, [], memories["a container of 512 MB"]);
  for (const [name, [, request]] of Object.entries(shapes)) {
    async function send(body: string): Promise<string> {
      const headers = { "content-type": "application/json" };
      return (await fetch(`http://127.0.0.1:${server.port}/${name}/save`, { method: "POST", headers, body })).text();
    }
    const bodyOf = (count: number): string => JSON.stringify(request(count));
    const scaled = (count: number): number => Math.floor((count * 4_180_000) / bodyOf(count).length);
    const bodies = [bodyOf(scaled(scaled(100))), bodyOf(2)];
    await t.test(name, async () => {
      for (let i = 0; i < repeats; i++) assert.deepEqual(await Promise.all(bodies.map(send)), ["100000", "100000"]);
      await server.report();
    });
  }
});
