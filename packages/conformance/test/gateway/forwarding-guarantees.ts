import assert from "node:assert/strict";
import { checked, forward, issuesOf, service, string, struct, unary } from "pipit";
import { z } from "zod";
import { Probe } from "../support/contracts.ts";
import { collect, failure } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";
import type { World } from "../support/world.ts";

const Text = struct({ text: string });

/** What the call guarantees do not show, since only a gateway has it: a second contract, and a second connection. */
export const forwardingGuarantee: Guarantee = (it) => {
  it("the validation issues of a gateway and of its stricter backend reach the caller", {
    needs: ["error details"],
  }, async (world) => {
    const contractOf = (text: z.ZodString) =>
      service("laws.Names", { take: unary(checked(Text, z.object({ text })), Text) });
    const Lax = contractOf(z.string().min(1, "Is empty"));
    const Strict = contractOf(
      z
        .string()
        .min(3, "Is short")
        .regex(/^\p{L}+$/u, "Has a digit"),
    );
    const backend = world.client(await world.listen(world.server().handle(Strict, { take: (request) => request })));
    const gateway = world.client(await world.listen(world.server().handle(Lax, forward(backend, Lax))));
    const { take } = gateway.service(service(Lax.name, { take: unary(Text, Text) }));
    async function issues(text: string): Promise<string[]> {
      const error = await world.run(failure(take({ text })));
      assert.equal(error.code, "invalid_argument");
      return (issuesOf(error) ?? []).map(({ path, message }) => `${String(path)}: ${message}`);
    }
    assert.deepEqual(await issues(""), ["text: Is empty"]);
    assert.deepEqual(await issues("a1"), ["text: Is short", "text: Has a digit"]);
    assert.deepEqual(await world.run(take({ text: "Ada" })), { text: "Ada" });
  });

  it("a stream whose backend connection is lost fails after its items, and the next call works", {
    needs: ["streams"],
  }, async (world) => {
    const { probe, address } = await forwarding(world, {
      plain: (request: object) => request,
      async *items() {
        yield { text: "one" };
        await new Promise(() => undefined);
      },
    });
    const items = probe.items({ text: "" });
    assert.deepEqual((await world.run(items.next())).value, { text: "one" });
    world.faults.reset(address);
    const { error } = await world.run(collect(items));
    assert.equal(error?.code, "unavailable");
    assert.notEqual(error.handled, "no");
    assert.ok(!error.message.includes(address), error.message);
    assert.deepEqual(await world.run(probe.plain({ text: "again" })), { text: "again" });
  });
};

/** Starts a backend, and a gateway whose connection to the backend's address is subject to the world's faults. */
async function forwarding(world: World, handlers: object) {
  const address = await world.listen(world.server().handle(Probe, handlers as never));
  const backend = world.client(address, { retry: { sharedReplyStore: true } });
  const gateway = world.server().handle(Probe, forward(backend, Probe));
  return { address, probe: world.client(await world.listen(gateway)).service(Probe) };
}
