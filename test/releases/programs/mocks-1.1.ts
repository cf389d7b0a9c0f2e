// Fully typed mocks of what 1.1 added. They have exactly its required members, and must compile with every later
// release: never add a member here. Prints what today's code does with them.
import {
  type Client,
  createServer,
  drainSignal,
  type PipitServer,
  resumeStream,
  RpcError,
  type Server,
  serverStream,
  service,
  string,
  u32,
  unary,
  type ValidationIssue,
} from "pipit";
import { createQueries } from "pipit/client/query";
import type { Locals } from "pipit/http";
import type { FetchClient } from "pipit/http/client";
import {
  createInstance,
  type EntrySession,
  type RegistryDriver,
  type RemoteEntry,
  remoteRegistry,
  type WatchListener,
} from "pipit/registry/driver";
import type { Admin, AdminStatus } from "pipit/server/admin";

const Shop = service("earlier.Mocked", {
  stock: unary(string, u32, { idempotency: "safe" }),
  watch: serverStream(u32, u32),
});

const shop: FetchClient<typeof Shop> = {
  stock: (item) => Promise.resolve(item.length),
  async *watch(last) {
    yield last + 1;
    if (last === 0) throw new RpcError("unavailable", "Restarting");
  },
};

export const locals: Locals<string> = { create: () => "ada", get: () => "ada" };

/** mocks.ts has the members of `Server`. */
export const serverAdditions: Omit<PipitServer, keyof Server> = { setServing: () => Promise.resolve() };
export const issue: ValidationIssue = { path: ["lines", 0], message: "Required" };
export const watchListener: WatchListener = { onEntries: () => undefined, onIgnored: () => undefined };

const status: AdminStatus = {
  id: "mock",
  state: "serving",
  inFlight: 0,
  services: [{ name: Shop.name, state: "serving", callsPerSecond: 1, errorsPerSecond: 0 }],
  clients: [],
};
export const admin: Client<typeof Admin> = {
  status: () => Promise.resolve(status),
  offline: () => Promise.resolve({ ...status, state: "offline", isAnnounced: true }),
  online: () => Promise.resolve({ ...status, isAnnounced: true }),
};

const stored = new Set<string>();
const session: EntrySession = {
  ended: new Promise(() => undefined),
  put: async ({ instance }) => void stored.add(instance.id),
  remove: async ({ instance }) => void stored.delete(instance.id),
  close: () => Promise.resolve(),
};
const driver: RegistryDriver = {
  server: "mock",
  ttlMs: 10_000,
  openSession: () => Promise.resolve(session),
  watch(name, listener, signal) {
    const instance = createInstance({ service: name, id: "other", host: "127.0.0.1", port: 1 });
    listener.onEntries([{ instance, draining: false, owner: "" } satisfies RemoteEntry]);
    return new Promise((resolve) => signal.addEventListener("abort", () => resolve()));
  },
  close: () => undefined,
};

const registry = remoteRegistry(driver);
const server = createServer({ id: "mock", registry }).handle(Shop, { stock: () => 0, watch: () => [] });
await server.listen();

const { signal } = new AbortController();
const resumed: number[] = [];
for await (const item of resumeStream(shop.watch, (last) => last ?? 0, { backoff: { baseMs: 1 } })) resumed.push(item);
console.log(
  JSON.stringify({
    isDraining: drainSignal({ signal }).aborted,
    query: await createQueries(Shop, shop).stock.queryOptions("tea").queryFn({ signal }),
    resumed,
    stored: [...stored],
    listed: (await registry.list("earlier.Other")).instances.map(({ id }) => id),
  }),
);
await server.close();
await registry.close();
