// Fully typed mocks of what 1.8 added. They have exactly its members, and must compile with every later release:
// never add a member here. Prints what today's code does with them.
import {
  type Context,
  createClient,
  createServer,
  forward,
  type ForwardOptions,
  type Interceptor,
  type InterceptorRequest,
  Metadata,
  type RetryOptions,
  RpcError,
  service,
  string,
  unary,
} from "pipit";
import { ringHash } from "pipit/balancer";

const Rooms = service("mocked.Rooms", { enter: unary(string, string) });

const nameReplier: Interceptor = (request, next) => {
  request.replyMetadata?.set("x-replier", "gateway");
  return next(request);
};
// A test of an interceptor builds its request, with or without the new member.
const plainRequest: InterceptorRequest = {
  method: Rooms.methods.enter,
  metadata: new Metadata(),
  signal: new AbortController().signal,
  streaming: false,
  message: "lobby",
};
const mockRequest = { ...plainRequest, replyMetadata: new Metadata() } satisfies InterceptorRequest;
for (const request of [plainRequest, { ...plainRequest, replyMetadata: undefined }, mockRequest]) {
  await nameReplier(request, async () => ({
    streaming: false,
    message: "",
    metadata: new Metadata(),
    trailers: new Metadata(),
  }));
}

export const defaultRetry: RetryOptions = { maxBusyServers: undefined };
const retry: RetryOptions = { maxBusyServers: 2 };
export const defaultOptions: ForwardOptions = { hashKey: undefined };
const options: ForwardOptions<"enter", Pick<Context, "metadata">> = {
  hashKey: ({ metadata }, request: unknown) => (typeof request === "string" ? request : metadata.text("x-room")),
};

const visits: number[] = [];
const backends = [0, 1, 2].map((index) =>
  createServer().handle(Rooms, {
    enter(room) {
      visits.push(index);
      if (room === "closed") throw new RpcError("not_found", "No such room");
      return room;
    },
  }),
);
const target = await Promise.all(backends.map(async (backend) => `127.0.0.1:${(await backend.listen()).port}`));
const toBackends = createClient({ target, balancer: ringHash, retry });
const gateway = createServer()
  .use(nameReplier)
  .handle(Rooms, forward(toBackends, Rooms, options));
const toGateway = createClient({
  target: `127.0.0.1:${(await gateway.listen()).port}`,
  defaults: { timeoutMs: 120_000 },
});
const rooms = toGateway.service(Rooms);

for (let count = 0; count < 10; count++) await rooms.enter("lobby");
const backendsOfRoom = new Set(visits).size;
const repliers = [mockRequest.replyMetadata.text("x-replier")];
const refusal = await rooms
  .enter("closed", { onMetadata: (metadata) => void repliers.push(metadata.text("x-replier")) })
  .catch((error: RpcError) => error.code);
for (const part of [toGateway, gateway, toBackends, ...backends]) await part.close();

console.log(JSON.stringify({ backendsOfRoom, refusal, repliers }));
