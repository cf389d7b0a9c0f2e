import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createClient, createServer, forward, tcp, userMetadata } from "pipit";
import { http, httpHandler } from "pipit/http";
import { Shop } from "../contracts.ts";
import { answerCommands, joinCluster, tlsOf } from "../process.ts";

const backend = createClient({
  target: { registry: joinCluster() },
  transport: tcp({ tls: tlsOf("client") }),
  serverName: () => "localhost",
  retry: { sharedReplyStore: true },
  connection: { maxAgeMs: 20_000 },
  defaults: { waitForReady: true },
});

const gateway = createServer({
  async identify({ metadata }) {
    const id = metadata.text("authorization");
    return id && { id, roles: [] };
  },
  onError: () => undefined,
}).handle(Shop, forward(backend, Shop, { metadata: userMetadata }));

const mounted = createHttpServer(httpHandler(gateway).node).listen(0, "127.0.0.1");
await once(mounted, "listening");

answerCommands({
  native: (await gateway.listen()).port,
  http: (await gateway.listen({ transport: http({ webSocket: true }) })).port,
  mounted: (mounted.address() as AddressInfo).port,
});
