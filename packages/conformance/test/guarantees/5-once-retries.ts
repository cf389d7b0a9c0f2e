import assert from "node:assert/strict";
import {
  type Context,
  databaseReplyStore,
  forward,
  type PipitClient,
  RpcError,
  service,
  string,
  struct,
  unary,
} from "pipit";
import { memoryReplyStore, type ReplyStore } from "pipit/server";
import { memoryDatabase } from "../support/memory-database.ts";
import { deferred, failure, outcome } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";
import type { World } from "../support/world.ts";

const Text = struct({ text: string });
const Before = service("laws.Shop", { ping: unary(Text, Text), buy: unary(Text, Text) });
const Shop = service("laws.Shop", { ping: unary(Text, Text), buy: unary(Text, Text, { idempotency: "once" }) });
const tea = { text: "tea" };
const shared = { retry: { sharedReplyStore: true, baseMs: 1 } };

/** A write runs again only where that is known to be safe. */
export const onceRetryGuarantee: Guarantee = (it) => {
  it("a server whose contract lacks once rejects a retry that is meant for any process", {
    needs: ["keys", "connections"],
  }, async (world) => {
    const orders = new Orders(world, () => world.faults.reset());
    const client = world.client(await orders.serve(undefined, Before), shared);
    const error = await world.run(failure(client.service(Shop).buy(tea)));
    assert.deepEqual([error.code, error.handled, orders.count], ["unavailable", "maybe", 1]);
    assert.match(error.message, /laws\.Shop\/buy is not once in this server's contract/);
  });

  it("a server whose contract lacks once rejects a retry that is meant for the same process", {
    needs: ["once", "server identity"],
  }, async (world) => {
    const orders = new Orders(world, () => world.faults.reset());
    const shop = world.client(await orders.serve(undefined, Before)).service(Shop);
    await world.run(shop.ping(tea));
    assert.match((await world.run(failure(shop.buy(tea)))).message, /is not once in this server's contract/);
    assert.equal(orders.count, 1);
  });

  it("a server whose contract lacks once runs a call that another has refused", {
    needs: ["keys", "connections"],
  }, async (world) => {
    const orders = new Orders(world);
    const refusing = world.server().handle(Before, orders.handlers);
    refusing.use(() => Promise.reject(new RpcError("unavailable", "No database", { handled: "no" })));
    // A gateway reports its backend's refusal as "maybe".
    const others = world.hasGateways ? [] : [await world.listen(refusing)];
    const shop = world.client([...others, await orders.serve(undefined, Before)], shared).service(Shop);
    for (let call = 0; call < 8; call++) await world.run(shop.buy(tea));
    assert.equal(orders.count, 8);
  });

  it("a retry that only the client's own policy allows is not marked", {
    needs: ["keys", "connections"],
  }, async (world) => {
    const orders = new Orders(world, () => world.faults.reset());
    const shop = world.client(await orders.serve(undefined, Before)).service(Before, { idempotency: "idempotent" });
    assert.deepEqual(await world.run(shop.buy(tea, { idempotencyKey: "order-1" })), { text: "order 2" });
  });

  for (const route of ["directly", "through a gateway"] as const) {
    /** Two servers with these stores. The client loses the one that gets its call, for good. */
    async function failOver(world: World, createStore: () => ReplyStore) {
      const addresses = new Map<string, string>();
      const orders = new Orders(world, (server) => {
        world.faults.refuse(addresses.get(server) as string);
        world.faults.reset(addresses.get(server));
      });
      for (const _ of [1, 2]) {
        const server = await orders.serve(createStore());
        addresses.set(server, route === "directly" ? server : await gatewayTo(world, server));
      }
      const client = world.client([...addresses.values()], shared);
      return { end: await world.run(outcome(client.service(Shop).buy(tea))), runs: orders.count };
    }

    it(`a store in memory rejects a retry that another process may have run, ${route}`, {
      needs: ["keys", "connections"],
    }, async (world) => {
      const { end, runs } = await failOver(world, () => memoryReplyStore({ clock: world.clock }));
      assert.deepEqual(["error" in end && [end.error.code, end.error.handled], runs], [["unavailable", "maybe"], 1]);
    });

    it(`a shared store answers a retry that another process has run, ${route}`, {
      needs: ["keys", "connections"],
    }, async (world) => {
      const database = memoryDatabase();
      assert.deepEqual(await failOver(world, () => databaseReplyStore(database)), {
        end: { value: { text: "order 1" } },
        runs: 1,
      });
    });
  }

  it("a gateway's own handler needs a shared store, even if it has forwarded other calls", {
    needs: ["keys", "connections"],
  }, async (world) => {
    const backend = await new Orders(world).serve(databaseReplyStore(memoryDatabase()));
    const forwarders = forward(world.client(backend, shared), Shop);
    const gateways: string[] = [];
    let sales = 0;
    for (const index of [0, 1]) {
      const buy = (request: typeof tea, context: Context): typeof tea | Promise<typeof tea> => {
        if (request.text === "tea") return forwarders.buy(request, context);
        world.faults.refuse(gateways[index] as string);
        world.faults.reset(gateways[index]);
        return { text: `sale ${++sales}` };
      };
      const gateway = world.server({ replyStore: memoryReplyStore({ clock: world.clock }) });
      gateways.push(await world.listen(gateway.handle(Shop, { ...forwarders, buy })));
      await world.run(world.client(gateways.slice(-1)).service(Shop).buy(tea));
    }
    const error = await world.run(failure(world.client(gateways, shared).service(Shop).buy({ text: "cake" })));
    assert.deepEqual([error.code, error.handled, sales], ["unavailable", "maybe", 1]);
  });

  it("a store in memory runs the retry of a request that was lost on its way to this process", {
    needs: ["once", "server identity"],
    only: "virtual clock",
  }, async (world) => {
    // A gateway does not know which backend its own earlier attempt has reached.
    const store = world.hasGateways ? databaseReplyStore(memoryDatabase()) : undefined;
    for (const options of [{}, shared]) {
      const orders = new Orders(world);
      const shop = world.client(await orders.serve(store), options).service(Shop);
      await world.run(shop.ping(tea));
      world.faults.freeze();
      const call = shop.buy(tea);
      await world.pass(10);
      world.faults.reset();
      assert.deepEqual(await world.run(call), { text: "order 1" });
    }
  });

  for (const [name, idempotencyKey] of [
    ["an automatic key", undefined],
    ["the caller's key", "order-1"],
  ] as const) {
    it(`with ${name}, an interceptor's retry goes to the process that may have run the call, or fails`, {
      needs: ["keys"],
    }, async (world) => {
      for (let call = 0; call < 4; call++) {
        const firstTry = new AbortController();
        const orders = new Orders(world, () => firstTry.abort());
        const client = await connectedClient(world, [await orders.serve(), await orders.serve()]);
        client.use((request, send) => send({ ...request, signal: firstTry.signal }).catch(() => send(request)));
        const end = await world.run(outcome(client.service(Shop).buy(tea, { idempotencyKey })));
        if ("value" in end) assert.deepEqual(end.value, { text: "order 1" });
        else assert.match(`${end.error.handled} ${end.error.message}`, /^maybe .*set retry\.sharedReplyStore/);
        assert.equal(orders.count, 1);
      }
    });
  }

  it("an interceptor's hedges get one reply, also if they start before there is a connection", {
    needs: ["once", "server identity"],
  }, async (world) => {
    const orders = new Orders(world);
    const client = world.client([await orders.serve(), await orders.serve()]);
    client.use(async (request, next) => {
      const replies = await Promise.all([next(request), next(request), next(request)]);
      assert.equal(new Set(replies.map((reply) => !reply.streaming && JSON.stringify(reply.message))).size, 1);
      return replies[0];
    });
    for (let call = 0; call < 4; call++) await world.run(client.service(Shop).buy(tea));
    assert.equal(orders.count, 4);
  });

  it("with a shared store, an interceptor's retry may go to any server, and a changed request is rejected", {
    needs: ["keys"],
  }, async (world) => {
    const orders = new Orders(world);
    const database = memoryDatabase();
    const targets = [
      await orders.serve(databaseReplyStore(database)),
      await orders.serve(databaseReplyStore(database)),
    ];
    const client = world.client(targets, shared).use(async (request, next) => {
      await next(request);
      const changed = await failure(next({ ...request, streaming: false, message: { text: "coffee" } }));
      assert.equal(changed.code, "invalid_argument");
      return next(request);
    });
    assert.deepEqual(await world.run(client.service(Shop).buy(tea)), { text: "order 1" });
  });

  it("an interceptor can renew a token that a server's interceptor has rejected, on any protocol", {
    needs: ["keys", "metadata"],
  }, async (world) => {
    const orders = new Orders(world);
    const server = world.server({ replyStore: memoryReplyStore({ clock: world.clock }) }).handle(Shop, orders.handlers);
    server.use((request, next) =>
      request.metadata.has("token") ? next(request) : Promise.reject(new RpcError("unauthenticated", "No token")),
    );
    const client = world.client(await world.listen(server));
    const { handled } = await world.run(failure(client.service(Shop).buy(tea)));
    // Behind a gateway, the backend's rejection proves nothing.
    assert.equal(handled, world.hasGateways ? "maybe" : "no");
    if (world.hasGateways) return;
    client.use((request, send) => send(request).catch(() => (request.metadata.set("token", "new"), send(request))));
    assert.deepEqual(await world.run(client.service(Shop).buy(tea)), { text: "order 1" });
  });

  it('a server does not report handled: "no" once the handler has started', async (world) => {
    const refusal = new RpcError("unavailable", "No database", { handled: "no" });
    let runs = 0;
    const buy = ({ text }: typeof tea): never => {
      runs++;
      throw text === "handler" ? refusal : new Error("Lost after the insert");
    };
    const server = world.server().handle(Before, { ping: (request) => request, buy });
    server.use((request, next) => next(request).catch(() => Promise.reject(refusal)));
    const shop = world.client(await world.listen(server)).service(Before);
    for (const text of ["handler", "interceptor"])
      assert.notEqual((await world.run(failure(shop.buy({ text })))).handled, "no");
    assert.equal(runs, 2);
  });

  it('a server does not start the handler after an interceptor has reported handled: "no"', async (world) => {
    const orders = new Orders(world);
    const slot = deferred();
    const late: Promise<unknown>[] = [];
    const server = world.server().handle(Before, orders.handlers);
    server.use((request, send) => {
      late.push(outcome(slot.promise.then(() => send(request))));
      throw new RpcError("resource_exhausted", "No slot in time", { handled: "no" });
    });
    await world.run(
      failure(
        world
          .client(await world.listen(server))
          .service(Before)
          .buy(tea),
      ),
    );
    slot.resolve();
    await world.run(Promise.all(late));
    assert.deepEqual([late.length, orders.count], [1, 0]);
  });
};

/** The orders of several servers. */
class Orders {
  count = 0;
  readonly handlers = this.#handlersOf(() => "");
  readonly #world: World;
  readonly #afterFirst: ((server: string) => void) | undefined;

  /** @param afterFirst called with the address of the server that has placed the first order, before it replies */
  constructor(world: World, afterFirst?: (server: string) => void) {
    this.#world = world;
    this.#afterFirst = afterFirst;
  }

  /** Starts a server, and returns its address. */
  async serve(store?: ReplyStore, contract: typeof Before | typeof Shop = Shop): Promise<string> {
    const world = this.#world;
    const server = world.server({ replyStore: store ?? memoryReplyStore({ clock: world.clock }) });
    server.handle(
      contract,
      this.#handlersOf(() => address),
    );
    const address: string = await world.listen(server);
    return address;
  }

  #handlersOf(address: () => string): Record<"ping" | "buy", (request: typeof tea) => typeof tea> {
    const buy = (): typeof tea => {
      if (++this.count === 1) this.#afterFirst?.(address());
      return { text: `order ${this.count}` };
    };
    return { ping: (request) => request, buy };
  }
}

/** Starts a gateway. Its own store in memory must not reject the retries that it passes on. */
function gatewayTo(world: World, backend: string): Promise<string> {
  const gateway = world.server({ replyStore: memoryReplyStore({ clock: world.clock }) });
  return world.listen(gateway.handle(Shop, forward(world.client(backend, shared), Shop)));
}

/** A client that has had the time to learn its servers' identities. */
async function connectedClient(world: World, targets: readonly string[]): Promise<PipitClient> {
  const client = world.client(targets);
  for (let call = 0; call < 4; call++) await world.run(client.service(Shop).ping(tea));
  return client;
}
