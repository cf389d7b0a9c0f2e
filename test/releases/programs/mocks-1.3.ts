// Fully typed mocks of what 1.3 added. They have exactly its members, and must compile with every later release:
// never add a member here. Prints what today's code does with them.
import {
  type ArrayTypes,
  createServer,
  type Failback,
  type HandleOptions,
  type MethodOptions,
  type Observer,
  RpcError,
  service,
  string,
  type StructTypes,
  unary,
} from "pipit";
import type { InfiniteQueryOptions, MethodQueries, MutationOptions, QueryKey, QueryOptions } from "pipit/client/query";
import { createLocalClient, type FetchClient, httpHandler } from "pipit/http";
import { type MemoryTransport, memoryTransport } from "pipit/testing";

const documented: MethodOptions<{}> = { doc: "Finds a product." };
const Shop = service("earlier.Mocked", { find: unary(string, string, documented) });

const queryKey: QueryKey = ["shop"];
const query: QueryOptions<string, Error> = { queryKey, queryFn: async () => "tea" };
const mutation: MutationOptions<string, string, Error> = { mutationKey: queryKey, mutationFn: async (name) => name };
export const pages: InfiniteQueryOptions<string, Error, number> = {
  queryKey,
  queryFn: async ({ pageParam }) => `page ${pageParam}`,
  initialPageParam: 0,
  getNextPageParam: (_page, _pages, cursor) => cursor + 1,
};
export const queries: MethodQueries<string, string, Error, object> = {
  queryKey: () => queryKey,
  queryOptions: () => query,
  infiniteQueryOptions() {
    throw new Error("The method has no pages");
  },
  mutationOptions: () => mutation,
};

export const failback: Failback<string, string> = {
  call: async (name) => name,
  pending: 0,
  close() {},
  [Symbol.dispose]() {},
};
export const fetchClient: FetchClient<typeof Shop> = { find: async (name) => name };
export const list: ArrayTypes<typeof string> = { output: ["tea"], input: ["tea"] };
export const row: StructTypes<{ name: typeof string }> = { output: { name: "tea" }, input: { name: "tea" } };

const memory = memoryTransport();
export const transport: MemoryTransport = {
  name: "mock",
  address: memory.address,
  connect: (address, options) => memory.connect(address, options),
  listen: (where, accept, options) => memory.listen(where, accept, options),
};

const observed: unknown[] = [];
const observer: Observer = {
  serverCall: () => ({ onEnd: (_call, code, error?: RpcError) => void observed.push(code, error?.cause) }),
};
const options: HandleOptions<"find"> = { targetLatencyMs: 60_000 };
const find = (): never => {
  throw new RpcError("not_found", "No such product", { cause: "no row" });
};
const server = createServer({ observer }).handle(Shop, { find }, options);
await createLocalClient(Shop, httpHandler(server))
  .find("tea")
  .catch(() => undefined);
await server.close();
console.log(JSON.stringify(observed));
