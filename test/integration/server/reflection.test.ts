import assert from "node:assert/strict";
import { test } from "node:test";
import { Reflection, service, unary } from "pipit";
import { z } from "zod";
import { runIn } from "../../../packages/conformance/test/support/suite.ts";
import { type MakeWorld, worlds } from "../../../packages/conformance/test/support/world.ts";

test("other work runs while reflection describes many validators", () =>
  runIn(worlds["memory"] as MakeWorld, async (world) => {
    let spentMs = 0;
    let spentBeforeOtherWorkMs = Infinity;
    // Describing a schema calls its default function, which stands for 10 ms of work.
    function slowDefault(): number {
      if (spentMs === 0) world.clock.after(0, () => (spentBeforeOtherWorkMs = spentMs));
      return (spentMs += 10);
    }
    const names = Array.from({ length: 30 }, (_, index) => `method${index}`);
    const method = () => unary(z.object({ count: z.number().default(slowDefault) }), z.string());
    const Wide = service("load.Wide", Object.fromEntries(names.map((name) => [name, method()])));
    const clock = { ...world.clock, now: () => world.clock.now() + spentMs };
    const server = world.server({ reflection: true, clock });
    server.handle(Wide, Object.fromEntries(names.map((name) => [name, () => ""])));
    const reflection = world.client(await world.listen(server)).service(Reflection);

    const { services } = await world.run(reflection.list({ jsonSchemas: true }));
    assert.deepEqual(
      services[0]?.methods.map(({ name }) => name),
      names,
    );
    assert.ok(spentMs >= 300 && spentBeforeOtherWorkMs <= 50, `${spentBeforeOtherWorkMs} of ${spentMs} ms`);
  }));
