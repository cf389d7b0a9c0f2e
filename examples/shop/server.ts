// server.ts
import { createServer, shutdownOnSignals, tcp } from "pipit";
import { registry, tlsOf } from "./cluster.ts";
import { Shop } from "./contract.ts";
import { db, store } from "./database.ts";
import { handlers } from "./handlers.ts";
import { HOST, PORT } from "./settings.ts";

const server = createServer({
  authenticate: ({ certificate }) => certificate?.commonName === "gateway",
  identify({ metadata }) {
    const id = metadata.text("x-user");
    return id && { id };
  },
  publicMethods: [[Shop, "product"]],
  replyStore: store,
  registry,
});
server.handle(Shop, handlers);

const tls = { ...tlsOf("shop"), requestClientCert: true };
await server.listen({ host: HOST, port: PORT, transport: tcp({ tls }) });
shutdownOnSignals(server, {
  graceMs: 20_000,
  onClosed: () => Promise.all([registry.close(), db.end()]),
});
console.log(`Listening on port ${PORT}`);
