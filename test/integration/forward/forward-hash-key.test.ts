// A hash key only reaches the gateway's balancer. It does not depend on the protocol, so these tests run in memory.
import assert from "node:assert/strict";
import { bidi, clientStream, type Context, forward, serverStream, service, string, unary } from "pipit";
import { ringHash } from "pipit/balancer";
import { createFetchClient } from "pipit/http/client";
import { collect, failure } from "../../../packages/conformance/test/support/outcome.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { type MakeWorld, type World, worlds } from "../../../packages/conformance/test/support/world.ts";

const Rooms = service("test.Rooms", {
  owner: unary(string, string),
  watch: serverStream(string, string),
  follow: serverStream(string, string, { subscription: true }),
  upload: clientStream(string, string),
  chat: bidi(string, string),
});

/** Starts a backend that answers every call with its name. */
function startBackend(world: World, name: string): Promise<string> {
  const [one, many] = [() => name, () => [name]];
  return world.listen(world.server().handle(Rooms, { owner: one, watch: many, follow: many, upload: one, chat: many }));
}

holdsEverywhere(
  (it) => {
    it("two gateways send each of 100 keys to the backend that a direct call reaches", async (world) => {
      const addresses: string[] = [];
      for (const name of "abcd") addresses.push(await startBackend(world, name));
      const hashKey = ({ metadata }: Context, request: unknown): string | undefined =>
        request === undefined ? metadata.text("room") : (request as string);
      async function startGateway(target: string[]) {
        const handlers = forward(world.client(target, { balancer: ringHash }), Rooms, { hashKey });
        return world.client(await world.listen(world.server().handle(Rooms, handlers))).service(Rooms);
      }
      const gateways = [await startGateway(addresses), await startGateway(addresses.toReversed())];
      const direct = world.client(addresses, { balancer: ringHash }).service(Rooms);
      const text = async (items: AsyncIterable<string>): Promise<string> => (await collect(items)).items.join();
      const owners = new Set<string>();
      for (let index = 0; index < 100; index++) {
        const room = `room ${index}`;
        const owner = await world.run(direct.owner(room, { hashKey: room }));
        const calls = gateways.flatMap((rooms) => [
          rooms.owner(room),
          text(rooms.watch(room)),
          text(rooms.follow(room)),
          rooms.upload([], { metadata: { room } }),
          text(rooms.chat([], { metadata: { room } })),
        ]);
        assert.deepEqual(new Set(await world.run(Promise.all(calls))), new Set([owner]), room);
        owners.add(owner);
      }
      assert.equal(owners.size, addresses.length);
    });

    it("a key may be undefined, but a number or a promise fails the call", async (world) => {
      const keys: Record<string, () => unknown> = {
        "7": () => 7,
        "a promise": () => Promise.reject(new Error("No user")),
      };
      const backend = world.client(await startBackend(world, "a"), { balancer: ringHash });
      const errors: unknown[] = [];
      const gateway = world
        .server({ onError: (error) => void errors.push(error) })
        .handle(Rooms, forward(backend, Rooms, { hashKey: (_, kind) => keys[kind as string]?.() as string }));
      const { owner } = world.client(await world.listen(gateway)).service(Rooms);
      assert.equal(await world.run(owner("none")), "a");
      for (const kind of Object.keys(keys)) {
        assert.equal((await world.run(failure(owner(kind)))).code, "internal");
        assert.match(String(errors.pop()), new RegExp(`hashKey of forward returned ${kind}`));
      }
    });

    it("forward refuses a hashKey that is no function, or that no balancer would read", async (world) => {
      const client = world.client(await startBackend(world, "a"));
      assert.throws(() => forward(client, Rooms, { hashKey: "id" as never }), /Option hashKey: expected a function/);
      const fetchClient = createFetchClient(Rooms, { url: "http://127.0.0.1" });
      assert.throws(() => forward(fetchClient, Rooms, { hashKey: () => "" }), /a fetch client has no balancer/);
    });
  },
  { memory: worlds["memory"] as MakeWorld },
);
