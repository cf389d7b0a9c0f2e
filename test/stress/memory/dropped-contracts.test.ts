// Runs in its own process: it collects garbage, which is slow with the heap of other tests.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { service, string, struct, unary } from "pipit";
import { protocols, thriftOverHttp } from "../../../packages/conformance/test/support/protocols.ts";
import { runIn } from "../../../packages/conformance/test/support/suite.ts";
import { type MakeWorld, worldsOf } from "../../../packages/conformance/test/support/world.ts";

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

const Text = struct({ text: string });
const createContract = () => service("memory.Echo", { echo: unary(Text, Text) });

for (const [name, { transport }] of Object.entries({ ...protocols, thriftOverHttp })) {
  test(`an open connection keeps no contract that its program has dropped [${name}]`, () =>
    runIn(worldsOf(transport)["memory"] as MakeWorld, async (world) => {
      const client = world.client(
        await world.listen(world.server().handle(createContract(), { echo: (text) => text })),
      );
      const methods: WeakRef<object>[] = [];
      for (let count = 0; count < 30; count++) {
        const Echo = createContract();
        methods.push(new WeakRef(Echo.methods.echo));
        await world.run(client.service(Echo).echo({ text: "tea" }));
      }
      // A WeakRef keeps its target until the end of the current job.
      await setImmediate();
      collectGarbage();
      const kept = methods.filter((method) => method.deref() !== undefined).length;
      // The engine, or a cache of the latest call, may keep a few. A leak keeps all.
      assert.ok(kept <= 5, `${kept} of ${methods.length} contracts are still in memory`);
    }));
}
