// Runs in its own process: Sentry's SDK sets global state.
// The recipe of docs/logging.md, with the real SDK and a mock of Sentry's server.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { createGunzip } from "node:zlib";
import {
  afterCall,
  type Context,
  createClient,
  createServer,
  type Observer,
  RpcError,
  serverStream,
  service,
  string,
  struct,
  tcp,
  type Transport,
  unary,
} from "pipit";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import { root } from "../../../../tooling/repository.ts";

interface SentryEvent {
  readonly user?: { readonly id: string };
  readonly tags: Readonly<Record<string, string>>;
  readonly breadcrumbs?: readonly { readonly category: string; readonly message: string }[];
  readonly exception?: { readonly values: readonly { readonly value: string }[] };
}

interface Recipe {
  readonly sentry: Observer;
  readonly Sentry: {
    setUser(user: object): void;
    addBreadcrumb(breadcrumb: object): void;
    flush(): Promise<boolean>;
    close(): Promise<boolean>;
  };
}

const events: SentryEvent[] = [];

/** Keeps the error events of an envelope, which has one JSON value per line. */
async function receive(request: IncomingMessage): Promise<void> {
  const envelope = await text(request.headers["content-encoding"] === "gzip" ? request.pipe(createGunzip()) : request);
  const items = envelope.split("\n").map((line) => JSON.parse(line) as SentryEvent);
  events.push(...items.filter(({ exception }) => exception !== undefined));
}

async function importRecipe(): Promise<Recipe> {
  const source = /^\/\/ sentry\.ts\n([^]*?)^```/m.exec(readFileSync(join(root, "docs/logging.md"), "utf8"))?.[1];
  const sdk = process.env["SENTRY_SDK"];
  assert.ok(sdk !== undefined, "Run this file with `npm run test:peers -- opentelemetry/peers/extended`");
  // Beside the SDK's node_modules, so that the recipe's import resolves.
  const folder = mkdtempSync(join(sdk, "../../../recipe-"));
  try {
    writeFileSync(join(folder, "sentry.ts"), `${source}export { Sentry };`);
    writeFileSync(join(folder, "package.json"), '{ "type": "module" }');
    return (await import(pathToFileURL(join(folder, "sentry.ts")).href)) as Recipe;
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const mock = createHttpServer((request, response) => void receive(request).then(() => response.end("{}")));
await once(mock.listen(0, "127.0.0.1"), "listening");
process.env["SENTRY_DSN"] = `http://key@127.0.0.1:${(mock.address() as AddressInfo).port}/1`;
// The SDK would otherwise send its reports through the environment's proxy.
process.env["no_proxy"] = "127.0.0.1";
const { sentry, Sentry } = await importRecipe();
after(async () => {
  await Sentry.close();
  mock.close();
});

const Text = struct({ text: string });
const Shop = service("Shop", {
  crash: unary(Text, Text),
  pay: unary(Text, Text),
  find: unary(Text, Text),
  watch: serverStream(Text, Text),
});
const proto = parseProto(`syntax = "proto3"; message Text { string text = 1; }
  service Shop { rpc Crash(Text) returns (Text); rpc Pay(Text) returns (Text); rpc Find(Text) returns (Text);
    rpc Watch(Text) returns (stream Text); }`);
const users = ["ada", "bob"];

/** Starts every method for both users on one client, lets them all fail, and returns the callers' error messages. */
async function failTogether(transport: Transport): Promise<string[]> {
  const waiting: (() => void)[] = [];
  const allStarted = (user: string): Promise<void> =>
    new Promise((resolve) => {
      Sentry.addBreadcrumb({ category: "shop", message: user });
      if (waiting.push(resolve) === users.length * Object.keys(Shop.methods).length) for (const go of waiting) go();
    });
  await using server = createServer({
    observer: sentry,
    onError() {},
    async identify({ metadata }) {
      const id = await Promise.resolve(metadata.text("user"));
      Sentry.setUser({ id });
      return id;
    },
  }).handle(Shop, {
    async crash(_, { user }) {
      await allStarted(user);
      throw new Error(`bug of ${user}`);
    },
    async pay(_, { user }) {
      await allStarted(user);
      throw new RpcError("internal", `payment of ${user}`, { cause: new Error("expired certificate") });
    },
    async find(_, { user }) {
      await allStarted(user);
      throw new RpcError("not_found", "No such order");
    },
    async *watch(request, { user }) {
      yield request;
      await allStarted(user);
      throw new Error(`stream of ${user}`);
    },
  });
  await using client = createClient({ target: `127.0.0.1:${(await server.listen({ transport })).port}`, transport });
  const shop = client.service(Shop);
  const calls = users.flatMap((user): Promise<unknown>[] => {
    const args = [{ text: "" }, { metadata: { user }, timeoutMs: 60_000 }] as const;
    const stream = shop.watch(...args);
    return [shop.crash(...args), shop.pay(...args), shop.find(...args), stream.next().then(() => stream.next())];
  });
  events.length = 0;
  const messages = await Promise.all(calls.map((call) => call.then(() => assert.fail("The call succeeded"), String)));
  assert.ok(await Sentry.flush());
  return messages;
}

function summaryOf({ user, tags, breadcrumbs = [], exception }: SentryEvent): string {
  const trail = breadcrumbs.filter(({ category }) => category === "shop").map(({ message }) => message);
  return `${user?.id} [${trail.join()}] ${tags["rpc.method"]}: ${exception?.values.map(({ value }) => value).join(", ")}`;
}

for (const [name, transport] of Object.entries({ native: tcp(), gRPC: grpc({ proto }), HTTP: http() })) {
  test(`each server fault is reported once, with its own user, breadcrumbs and cause [${name}]`, async () => {
    const messages = await failTogether(transport);
    const expected = users.flatMap((user) => [
      `${user} [${user}] Shop/crash: bug of ${user}`,
      `${user} [${user}] Shop/pay: expired certificate, payment of ${user}`,
      `${user} [${user}] Shop/watch: stream of ${user}`,
    ]);
    assert.deepEqual(events.map(summaryOf).sort(), expected);
    const ids = messages.flatMap((message) => /error id (\w+)/.exec(message)?.[1] ?? []);
    assert.equal(ids.length, 4);
    // An RpcError reaches its caller unchanged, without an id.
    const unexpected = events.filter(({ tags }) => tags["rpc.method"] !== "Shop/pay");
    assert.deepEqual(unexpected.flatMap(({ tags }) => tags["errorId"] ?? []).sort(), ids.sort());
  });
}

/** For both users, lets one call succeed and leaves one stream. The audit after each call fails. */
async function failAudits(transport: Transport): Promise<string[]> {
  const ids: string[] = [];
  function audit(context: Context): void {
    const user = String(context.user);
    Sentry.addBreadcrumb({ category: "shop", message: user });
    afterCall(context, async () => {
      await sleep(10);
      Sentry.addBreadcrumb({ category: "shop", message: "audit" });
      throw new Error(`audit of ${user}`);
    });
  }
  const server = createServer({
    observer: sentry,
    onError: (_error, { id }) => void ids.push(id),
    identify({ metadata }) {
      const id = metadata.text("user");
      Sentry.setUser({ id });
      return id;
    },
  }).handle(Shop, {
    crash: (request) => request,
    pay: (request) => request,
    find(request, context) {
      audit(context);
      return request;
    },
    async *watch(request, context) {
      audit(context);
      yield request;
      // Its abort error must stay out of Sentry.
      await sleep(60_000, undefined, { signal: context.signal });
    },
  });
  await using client = createClient({ target: `127.0.0.1:${(await server.listen({ transport })).port}`, transport });
  events.length = 0;
  await Promise.all(
    users.map(async (user) => {
      const args = [{ text: "" }, { metadata: { user }, timeoutMs: 60_000 }] as const;
      await client.service(Shop).find(...args);
      for await (const _ of client.service(Shop).watch(...args)) break;
    }),
  );
  await server.close();
  assert.ok(await Sentry.flush());
  return ids;
}

for (const [name, transport] of Object.entries({ native: tcp(), gRPC: grpc({ proto }), HTTP: http() })) {
  test(`each error of afterCall is reported once, with its call's user, also after a cancellation [${name}]`, async () => {
    const ids = await failAudits(transport);
    const expected = users.flatMap((user) => [
      `${user} [${user},audit] Shop/find: audit of ${user}`,
      `${user} [${user},audit] Shop/watch: audit of ${user}`,
    ]);
    assert.deepEqual(events.map(summaryOf).sort(), expected);
    assert.deepEqual(events.flatMap(({ tags }) => tags["errorId"] ?? []).sort(), ids.sort());
  });
}
