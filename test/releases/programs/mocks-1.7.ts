// Fully typed mocks of what 1.7 added. They have exactly its members, and must compile with every later release:
// never add a member here. Prints what today's code does with them.
import {
  channel,
  type ChannelOptions,
  createClient,
  createServer,
  forward,
  type ForwardOptions,
  type HandleOptions,
  type MethodOptions,
  type RetryOptions,
  type ServerOptions,
  serverStream,
  service,
  string,
  unary,
} from "pipit";
import { createQueries } from "pipit/client/query";
import { decodeFrames, encodeFrame, type FrameOptions } from "pipit/codec";
import { httpHandler } from "pipit/http";
import { createFetchClient, type FetchClient, type FetchClientOptions } from "pipit/http/client";

const frameOptions: FrameOptions = { maxMessageBytes: 2 };
const mockEncode: typeof encodeFrame = (message) => Uint8Array.of(0, 0, 0, message.length, ...message);
const mockDecode: typeof decodeFrames = async function* (_source, options) {
  yield Uint8Array.of(options?.maxMessageBytes ?? 0);
};
// `fetch` and `Blob` reject a view of a `SharedArrayBuffer`.
const chunks: Uint8Array<ArrayBuffer>[] = [mockEncode(Uint8Array.of(7, 8)), encodeFrame(Uint8Array.of(9))];
const mockBody: Parameters<typeof decodeFrames>[0] = {
  getReader: () => ({
    read: async () => ({ done: chunks.length === 0, value: chunks.shift() }),
    async cancel() {},
    releaseLock() {},
  }),
};
const frames: number[][] = [];
for (const decode of [mockDecode, decodeFrames]) {
  for await (const message of decode(mockBody, frameOptions)) frames.push([...message]);
}

const flag: Pick<MethodOptions<never>, "subscription"> = { subscription: true };
const Orders = service("mocked.Orders", {
  place: unary(string, string, { idempotency: "once" }),
  watch: serverStream(string, string, flag),
});
const handleOptions: HandleOptions<"watch"> = { methods: { watch: { compress: undefined, subscription: true } } };
const serverOptions: ServerOptions = { maxSubscriptions: 1 };
const retry: RetryOptions = { onSilence: false };

let runs = 0;
const backend = createServer(serverOptions).handle(
  Orders,
  {
    place(item, { replyMetadata }) {
      for (const name of ["x-listed", "x-private"]) replyMetadata.set(name, "1");
      return `${item} ${++runs}`;
    },
    async *watch(item, { signal }) {
      yield item;
      yield* channel<string>({ capacity: undefined, newest: 1, signal } satisfies ChannelOptions);
    },
  },
  handleOptions,
);

const handler = httpHandler(backend);
const mockFetch: FetchClientOptions["fetch"] = (url, init) => handler.fetch(new Request(url, init));
const fetchOptions = { url: "http://backend.invalid", fetch: mockFetch, retry: { sharedReplyStore: true } };
const forwardOptions: ForwardOptions<"watch"> = { replyMetadata: ["x-listed"] };
// A wrapper may name the type of the fetch client, and pass it on with or without options.
type Backend = FetchClient<typeof Orders>;
export const plainHandlersOf = (client: Backend) => forward(client, Orders);
const handlersOf = (client: Backend) => forward(client, Orders, forwardOptions);
export const mockHandlers: ReturnType<typeof handlersOf> = {
  place: async (item) => item,
  async *watch(item) {
    yield item;
  },
};

const gateway = createServer({ identify: () => ({ id: "ada", expiresAtMs: Date.now() + 3_600_000 }) });
const { port } = await gateway.handle(Orders, handlersOf(createFetchClient(Orders, fetchOptions))).listen();
const client = createClient({ target: `127.0.0.1:${port}`, retry, defaults: { timeoutMs: 120_000 } });
const orders = client.service(Orders);

const { place } = createQueries(Orders, orders);
export const mockMutationOptions: typeof place.mutationOptions = (options) => ({
  mutationKey: ["mock"],
  mutationFn: (item) => orders.place(item, options),
});
const { mutationFn } = place.mutationOptions({ idempotencyKey: (item) => item.toUpperCase() });
const placed = [await mutationFn("tea"), await mutationFn("tea")];

let headers: string[] = [];
await orders.place("milk", {
  onMetadata: (metadata) => void (headers = ["x-listed", "x-private"].filter((name) => metadata.has(name))),
});
const subscription = orders.watch("tea")[Symbol.asyncIterator]();
const watched: unknown = (await subscription.next()).value;
await subscription.return?.();
for (const part of [client, gateway, backend]) await part.close();

console.log(JSON.stringify({ frames, placed, headers, watched }));
