// gateway.ts
import {
  createClient,
  createServer,
  forward,
  shutdownOnSignals,
  tcp,
} from "pipit";
import { http } from "pipit/http";
import { registry, tlsOf } from "./cluster.ts";
import { Shop } from "./contract.ts";
import { identify } from "./identify.ts";
import { HOST, PORT } from "./settings.ts";

const backend = createClient({
  target: { registry },
  transport: tcp({ tls: tlsOf("gateway") }),
  serverName: () => "shop",
  retry: { sharedReplyStore: true },
});

const gateway = createServer({ identify, publicMethods: [[Shop, "product"]] });
gateway.handle(
  Shop,
  forward(backend, Shop, {
    metadata: ({ user }: { user?: { id: string } }) => ({ "x-user": user?.id }),
  }),
);

const origins = ["https://shop.example.com"]; // pages that may call (CORS)
const transport = http({ tls: tlsOf("public"), origins });
await gateway.listen({ host: HOST, port: PORT, transport });
shutdownOnSignals(gateway, {
  graceMs: 20_000,
  onClosed: () => Promise.all([backend.close(), registry.close()]),
});
console.log(`Listening on port ${PORT}`);
