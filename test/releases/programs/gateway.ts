// Without an argument, a backend that prints its port. With that port as its argument, two gateways to the backend,
// of which one identifies its callers. It prints their ports.
import {
  createClient,
  createServer,
  forward,
  memoryReplyStore,
  message,
  type Server,
  service,
  string,
  u32,
  unary,
} from "pipit";
import { http } from "pipit/http";

const Orders = service("gateway.Orders", {
  place: unary(string, message({ run: u32, key: string }), { idempotency: "once" }),
});
const [backendPort] = process.argv.slice(2);

if (backendPort === undefined) {
  let runs = 0;
  // The backend identifies nobody, so only the keys that gateways send keep two users apart.
  const backend = createServer({ replyStore: memoryReplyStore() }).handle(Orders, {
    place: (_, { idempotencyKey = "" }) => ({ run: ++runs, key: idempotencyKey }),
  });
  console.log(JSON.stringify((await backend.listen()).port));
} else {
  const backend = createClient({
    target: `127.0.0.1:${backendPort}`,
    retry: { sharedReplyStore: true },
    defaults: { timeoutMs: 120_000 },
  });
  const listen = async (gateway: Server): Promise<number | undefined> =>
    (await gateway.handle(Orders, forward(backend, Orders)).listen({ transport: http() })).port;
  const identifying = createServer({
    // The header has the user as URL-encoded JSON.
    identify: ({ metadata }) => JSON.parse(decodeURIComponent(metadata.text("x-user") ?? "null")) as string | null,
    publicMethods: [Orders],
  });
  console.log(JSON.stringify({ identifying: await listen(identifying), plain: await listen(createServer()) }));
}
