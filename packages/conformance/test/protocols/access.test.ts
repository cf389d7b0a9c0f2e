/* oxlint-disable no-restricted-imports -- the package does not export its transport over simulated streams */
// A method's `access`, and the user that a gateway passes on, over every protocol.
import assert from "node:assert/strict";
import {
  type Context,
  forward,
  forwardedUser,
  type ServerOptions,
  serverStream,
  service,
  string,
  struct,
  unary,
  userMetadata,
} from "pipit";
import * as z from "zod";
import { createHttpTransport } from "../../../http/src/http.ts";
import { failure } from "../support/outcome.ts";
import { protocols, thriftOverHttp } from "../support/protocols.ts";
import { type Guarantee, holdsEverywhere, type Promised } from "../support/suite.ts";
import { notInUdp, simulatedUdp } from "../support/udp-worlds.ts";
import { webSocketOver } from "../support/web-socket-client.ts";
import { type MakeTransport, type MakeWorld, type World, worldsOf } from "../support/world.ts";

const Text = struct({ text: string });
const Shop = service("access.Shop", {
  who: unary(Text, Text, { access: "public" }),
  orders: unary(Text, Text, { access: "user" }),
  setPrice: unary(Text, Text, { access: ["admin"] }),
});
const Orders = service("access.Orders", { buy: unary(Text, Text, { access: ["customer"], idempotency: "once" }) });
const Feed = service("access.Feed", { watch: serverStream(Text, Text, { access: ["admin"], subscription: true }) });
const empty = { text: "" };

const User = z.object({ id: z.bigint(), name: z.string(), roles: z.array(z.string()), since: z.date() });
const ada = { id: 1n, name: " Adä 李", roles: ["customer"], since: new Date(0) };
const grace = { ...ada, id: 2n, name: "Grace", roles: ["admin"] };
const needsMetadata = { needs: ["metadata"] } as const;

const access: Guarantee = (it) => {
  it("a method admits only those whom its access names", async (world) => {
    let user: typeof ada | undefined;
    const shop = await shopOf(world, { identify: () => user });
    const outcomes = [];
    for (user of [undefined, ada, grace]) {
      const codes = [];
      for (const method of [shop.who, shop.orders, shop.setPrice]) codes.push(await codeOf(world, method(empty)));
      outcomes.push(codes);
    }
    assert.deepEqual(outcomes, [
      ["ok", "unauthenticated", "unauthenticated"],
      ["ok", "ok", "permission_denied"],
      ["ok", "ok", "ok"],
    ]);
  });

  it("a user who has lost the role gets no stored reply", { needs: ["keys"] }, async (world) => {
    let [user, runs] = [ada, 0];
    const server = world.server({ identify: () => user }).handle(Orders, { buy: () => ({ text: `order ${++runs}` }) });
    const orders = world.client(await world.listen(server)).service(Orders);
    const buy = () => orders.buy(empty, { idempotencyKey: "cart-1" });
    assert.deepEqual([await world.run(buy()), await world.run(buy())], [{ text: "order 1" }, { text: "order 1" }]);
    user = { ...ada, roles: [] };
    assert.equal(await codeOf(world, buy()), "permission_denied");
  });

  it("a subscription ends when its user has lost the role", { needs: ["streams"] }, async (world) => {
    let user = grace;
    const server = world.server({ identify: () => user }).handle(Feed, { watch });
    const feed = world.client(await world.listen(server)).service(Feed);
    const items = feed.watch(empty);
    await world.run(items.next());
    user = { ...grace, roles: [] };
    assert.equal(await codeOf(world, items.next()), "unavailable");
    assert.equal(await codeOf(world, feed.watch(empty).next()), "permission_denied");
  });

  it("a backend gets the gateway's whole user, and applies access to it", needsMetadata, async (world) => {
    let user: typeof ada | undefined = ada;
    const shop = await gatewayOf(world, () => user, userMetadata);
    assert.deepEqual(await world.run(shop.who(empty)), { text: describe(ada) });
    user = undefined;
    assert.deepEqual(await world.run(shop.who(empty)), { text: "nobody" });

    const backend = await shopOf(world, backendOptions("gateway"));
    const setPriceAs = (sent: unknown) => backend.setPrice(empty, { metadata: userMetadata({ user: sent }) });
    assert.equal(await codeOf(world, setPriceAs(grace)), "ok");
    assert.equal(await codeOf(world, setPriceAs(ada)), "permission_denied");
    assert.equal(await codeOf(world, setPriceAs(undefined)), "unauthenticated");
  });

  it("a forwarded user stays through a subscription's rechecks", { needs: ["streams"] }, async (world) => {
    const server = world.server(backendOptions("gateway")).handle(Feed, { watch });
    const feed = world.client(await world.listen(server)).service(Feed);
    await world.run(feed.watch(empty, { metadata: userMetadata({ user: grace }) }).next());
    await world.pass(130_000);
    assert.equal(server.stats().calls.failed, 0);
  });

  it("a gateway's caller cannot send a user, even if all its metadata is passed on", needsMetadata, async (world) => {
    const metadata = userMetadata({ user: grace });
    for (const metadataOf of [userMetadata, (context: Context) => context.metadata]) {
      const shop = await gatewayOf(world, () => undefined, metadataOf);
      assert.deepEqual(await world.run(shop.who(empty, { metadata })), { text: "nobody" });
    }
    const shop = await gatewayOf(world, () => ada, userMetadata);
    assert.deepEqual(await world.run(shop.who(empty, { metadata })), { text: describe(ada) });
  });

  it("a backend accepts no user from another peer", needsMetadata, async (world) => {
    const shop = await shopOf(world, backendOptions("reports"));
    assert.equal(await codeOf(world, shop.who(empty, { metadata: userMetadata({ user: grace }) })), "internal");
  });

  it("no hook or handler finds a sent user in the metadata", needsMetadata, async (world) => {
    const seen: boolean[] = [];
    const note = ({ metadata }: Pick<Context, "metadata">) =>
      seen.push([...metadata].some(([name]) => name.includes("pipit-user")));
    const Probe = service("access.Probe", { look: unary(Text, Text) });
    const withIdentify: ServerOptions = { identify: (request) => (note(request), "ada") };
    for (const options of [{}, withIdentify]) {
      const server = world.server(options).handle(Probe, { look: (text, context) => (note(context), text) });
      const probe = world.client(await world.listen(server)).service(Probe);
      await world.run(probe.look(empty, { metadata: userMetadata({ user: grace }) }));
    }
    assert.deepEqual(seen, [false, false, false]);
  });
};

const fromPage: Guarantee = (it) => {
  it("a page sends no user over a WebSocket, even through a proxy that passes for the gateway", async (world) => {
    const shop = await shopOf(world, backendOptions("gateway"));
    const reply = await world.run(shop.who(empty, { metadata: userMetadata({ user: grace }) }));
    assert.deepEqual(reply, { text: "nobody" });
  });
};

for (const [name, { transport, cannot }] of Object.entries({ ...protocols, thriftOverHttp })) {
  holdsOn(name, simulated(transport), cannot);
}
holdsOn("WebSocket", webSocketWorld({}), []);
holdsOn("UDP", () => simulatedUdp(undefined), notInUdp);
holdsEverywhere(fromPage, { WebSocket: webSocketWorld({ origin: "https://shop.example.com" }) });

function holdsOn(name: string, make: MakeWorld, cannot: readonly Promised[]): void {
  holdsEverywhere(access, { [name]: make }, cannot);
}

function simulated(transport: MakeTransport): MakeWorld {
  return worldsOf(transport)["memory"] as MakeWorld;
}

function webSocketWorld(headers: Record<string, string>): MakeWorld {
  return simulated((streams) => ({
    ...webSocketOver(streams, headers),
    listen: createHttpTransport(streams, { webSocket: true, origins: ["https://shop.example.com"] }).listen,
  }));
}

function describe(user: unknown): string {
  if (user === undefined) return "nobody";
  const { id, name, since } = user as typeof ada;
  return `${typeof id} ${id}, "${name}", ${since.getTime()}`;
}

async function* watch(_: unknown, { signal }: Context): AsyncGenerator<typeof empty> {
  yield empty;
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
}

function backendOptions(peerName: string): ServerOptions {
  return { authenticate: () => peerName, identify: forwardedUser(User, { from: ["gateway"] }) };
}

async function clientOf(world: World, options: ServerOptions) {
  const who = (_: unknown, { user }: Context) => ({ text: describe(user) });
  const server = world.server({ ...options, publicMethods: ["declared"] });
  return world.client(await world.listen(server.handle(Shop, { who, orders: who, setPrice: who })));
}

async function shopOf(world: World, options: ServerOptions) {
  return (await clientOf(world, options)).service(Shop);
}

/** Starts a backend and its gateway, which both use the world's protocol. */
async function gatewayOf(
  world: World,
  identify: () => typeof ada | undefined,
  metadata: (context: Context) => Context["metadata"] | Record<string, Uint8Array>,
) {
  const backend = await clientOf(world, backendOptions("gateway"));
  const gateway = world.server({ identify, publicMethods: ["declared"] });
  gateway.handle(Shop, forward(backend, Shop, { metadata }));
  return world.client(await world.listen(gateway)).service(Shop);
}

function codeOf(world: World, call: Promise<unknown>): Promise<string> {
  return world.run(call.then(() => "ok").catch(async () => (await failure(call)).code));
}
