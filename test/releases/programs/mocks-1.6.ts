// Fully typed mocks of what 1.6 added. They have exactly its members, and must compile with every later release:
// never add a member here. Prints what today's code does with them.
import {
  afterCall,
  callLog,
  type CallLogOptions,
  type Context,
  createClient,
  createServer,
  type EndedCall,
  forward,
  type ForwardOptions,
  serverStream,
  service,
  string,
  unary,
} from "pipit";

const Orders = service("mocked.Orders", { find: unary(string, string), watch: serverStream(string, string) });

const ended: EndedCall = { code: "cancelled", signal: new AbortController().signal };
const mockAfterCall: typeof afterCall = (_, fn) => void fn(ended);

const logOptions: CallLogOptions = { errorText: true };
const mockLog: ReturnType<typeof callLog> = { wrap: (client) => client };
const mockCallLog: typeof callLog = () => mockLog;

// A wrapper may name the parameters of `forward`, and pass them on.
type Backend = Parameters<typeof forward>[0];
export const mockBackend: Backend = { service: () => ({}) };
export const stubOf = (client: Backend): object => client.service(Orders);
export const defaultOptions: ForwardOptions = { metadata: undefined, subscriptions: undefined };
const options: ForwardOptions<"watch", Pick<Context, "attempt">> = {
  metadata: ({ attempt }) => ({ "x-user": `ada ${attempt}`, "x-absent": undefined }),
  subscriptions: ["watch"],
};
const handlersOf = (client: Backend) => forward<typeof Orders.methods, "find" | "watch">(client, Orders, options);
const mockHandlers: ReturnType<typeof handlersOf> = {
  async find(id, context) {
    for (const after of [mockAfterCall, afterCall]) after(context, ({ code }: EndedCall) => codes.push(code ?? "ok"));
    return `${id} for ${context.metadata.text("x-user")}`;
  },
  async *watch(id) {
    yield id;
  },
};

const codes: string[] = [];
const backend = createServer({ observer: mockCallLog(logOptions) }).handle(Orders, mockHandlers);
const toBackend = createClient({ target: `127.0.0.1:${(await backend.listen()).port}` });
const gateway = createServer().handle(Orders, handlersOf(toBackend));
const toGateway = createClient({ target: `127.0.0.1:${(await gateway.listen()).port}` });
const forwarded = await toGateway.service(Orders).find("7", { timeoutMs: 120_000 });
for (const part of [toGateway, gateway, toBackend, backend]) await part.close();

const wrapped = callLog(logOptions).wrap({ find: (id: string) => `mock ${id}` });

console.log(JSON.stringify({ forwarded, codes, wrapped: wrapped.find("7") }));
