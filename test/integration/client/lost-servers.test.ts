import assert from "node:assert/strict";
import { service, u32, unary } from "pipit";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { failure, outcome } from "../../../packages/conformance/test/support/outcome.ts";
import type { World } from "../../../packages/conformance/test/support/world.ts";

const Work = service("lost.Work", {
  run: unary(u32, u32, { idempotency: "safe" }),
  fanOut: unary(u32, u32),
});

/** Two servers whose handlers take `ms`. */
async function pair(world: World, ms: number): Promise<readonly [string, string]> {
  const serve = (): Promise<string> =>
    world.listen(
      world.server().handle(Work, {
        run: (n) => new Promise((resolve) => world.clock.after(ms, () => resolve(n))),
        fanOut: (n) => n,
      }),
    );
  return [await serve(), await serve()];
}

holdsEverywhere((it) => {
  it("safe calls survive the loss of one server of two, however many were open there", async (world) => {
    const [first, second] = await pair(world, world.span(100));
    const client = world.client([first, second]);
    const calls = Array.from({ length: 1000 }, (_, n) => outcome(client.call(Work.methods.run, n)));
    await world.pass(world.span(50));
    const lost = client.stats().endpoints.find(({ address }) => address === first)?.openCalls ?? 0;
    world.faults.refuse(first);
    world.faults.reset(first);
    const ends = await world.run(Promise.all(calls));
    assert.deepEqual(
      ends,
      ends.map((_, n) => ({ value: n })),
    );
    assert.ok(lost > 300, `${lost} were open there`);
    assert.equal(client.stats().calls.retries, lost);
  });

  it("the calls of one handler survive it too, though they share three retries", async (world) => {
    const inner = await pair(world, world.span(100));
    const client = world.client(inner);
    const front = world.server().handle(Work, {
      run: (n) => n,
      async fanOut(count) {
        const calls = Array.from({ length: count }, (_, n) => client.call(Work.methods.run, n));
        return (await Promise.all(calls)).length;
      },
    });
    const caller = world.client(await world.listen(front));
    const call = outcome(caller.call(Work.methods.fanOut, 20));
    await world.pass(world.span(50));
    world.faults.refuse(inner[0]);
    world.faults.reset(inner[0]);
    assert.deepEqual(await world.run(call), { value: 20 });
  });

  it("requests that kill every server soon meet the budget", async (world) => {
    let ran = 0;
    const addresses: string[] = [];
    const kill = (): Promise<never> => {
      ran++;
      world.clock.after(1, () => world.faults.reset());
      return new Promise(() => undefined);
    };
    for (let count = 0; count < 2; count++) {
      addresses.push(await world.listen(world.server().handle(Work, { run: kill, fanOut: kill })));
    }
    const client = world
      .client(addresses)
      .service(Work, { retry: { budget: { ratio: 0, perSecond: 0 } }, breaker: false });
    const calls = Array.from({ length: 50 }, (_, n) => failure(client.run(n)));
    for (const { code } of await world.run(Promise.all(calls))) assert.equal(code, "unavailable");
    assert.ok(ran <= 100, `50 calls ran ${ran} times`);
  });
});
