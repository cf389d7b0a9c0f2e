// Fully typed mocks, as an application's unit tests have them. They have exactly the required members of 1.0, and
// must compile with every later release: never add a member here. Prints what today's code does with them.
import {
  type Client,
  type Context,
  createClient,
  createServer,
  type Implementation,
  Metadata,
  type PipitClient,
  RpcError,
  type Server,
  service,
  string,
  struct,
  u32,
  unary,
} from "pipit";
import { type HttpHandler, httpHandler } from "pipit/http";
import type { FetchClient } from "pipit/http/client";

const errors = { soldOut: struct({ left: u32 }) };
const Shop = service("earlier.Mocked", { describe: unary(u32, string, { errors }), stock: unary(string, u32) });

const context: Context<typeof errors> = {
  signal: new AbortController().signal,
  deadlineMs: Number.POSITIVE_INFINITY,
  remainingMs: () => Number.POSITIVE_INFINITY,
  traceparent: undefined,
  criticality: 1,
  retries: { left: 2 },
  metadata: new Metadata({ user: "ada" }),
  replyMetadata: new Metadata(),
  sendMetadata: () => undefined,
  trailers: new Metadata(),
  method: Shop.methods.describe,
  peer: { address: "127.0.0.1:1", secure: true, identity: undefined },
  attempt: 1,
  idempotencyKey: undefined,
  transaction: undefined,
  error: (name) => new RpcError("failed_precondition", name),
};

const handlers = {
  describe(count, { metadata, error }) {
    if (count === 0) throw error("soldOut", { left: 0 });
    return `${count} for ${metadata.text("user")}`;
  },
  stock: (item) => item.length,
} satisfies Implementation<typeof Shop>;

const real = createServer().handle(Shop, handlers);

const server: Server = {
  id: "mock",
  handle: () => server,
  use: () => server,
  listen: () => Promise.resolve({ host: "127.0.0.1", port: 1 }),
  attach: (open) => real.attach(open),
  drain: () => Promise.resolve(),
  close: () => Promise.resolve(),
  stats: () => ({
    id: "mock",
    state: "open",
    addresses: [],
    connections: 0,
    inFlight: 0,
    queued: 0,
    eventLoopDelayMs: 0,
    calls: { started: 0, failed: 0, refused: 0, deadlinesExceeded: 0 },
  }),
  [Symbol.asyncDispose]: () => Promise.resolve(),
};

const shop: Client<typeof Shop> = { describe: () => Promise.resolve(""), stock: () => Promise.resolve(1) };
const fetchShop: FetchClient<typeof Shop> = { describe: () => Promise.resolve(""), stock: () => Promise.resolve(2) };

const client: PipitClient = {
  service: () => ({ ...shop, stock: () => Promise.resolve(3) }) as never,
  call: () => Promise.resolve(3) as never,
  use: () => client,
  stats: () => ({
    target: "mock",
    inFlight: 0,
    waiting: 0,
    calls: { started: 0, succeeded: 0, failed: 0, retries: 0, hedges: 0 },
    endpoints: [{ address: "a:1", state: "ready", connections: 1, openCalls: 0, callCount: 0, lastError: undefined }],
    services: [{ target: "mock", endpoints: [{ address: "a:1", state: "ready", isEjected: false }] }],
  }),
  close: () => Promise.resolve(),
  [Symbol.asyncDispose]: () => Promise.resolve(),
};

const mounted: HttpHandler = { node: () => undefined, fetch: httpHandler(server).fetch, upgrade: () => undefined };

const realClient = createClient({ target: `127.0.0.1:${(await real.listen()).port}` });
const request = { method: "POST", headers: { "content-type": "application/json" }, body: '"tea"' };
console.log(
  JSON.stringify({
    handler: handlers.describe(7, context),
    refusal: await (async () => handlers.describe(0, context))().catch((error: Error) => error.message),
    nestedCall: await realClient.service(Shop).stock("tea", { context }),
    clients: await Promise.all([shop, fetchShop, client.service(Shop)].map((each) => each.stock("tea"))),
    mounted: (await mounted.fetch(new Request("http://localhost/earlier.Mocked/stock", request))).status,
  }),
);
await Promise.all([realClient.close(), real.close()]);
