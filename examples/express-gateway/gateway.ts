import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import express from "express";
import { createClient, createServer, forward, userMetadata, shutdownOnSignals } from "pipit";
import { httpHandler, manageShutdown, toOpenApi } from "pipit/http";
import { PublicShop } from "./contract.ts";

interface User {
  readonly id: string;
  readonly roles: string[];
}

// Replace this table with your own sessions or JWTs.
const sessions = new Map<string | undefined, User>([
  ["Bearer ada-token", { id: "ada", roles: [] }],
  ["Bearer bob-token", { id: "bob", roles: [] }],
]);

const inventory = createClient({
  target: `127.0.0.1:${process.env.INVENTORY_PORT ?? 50051}`,
  // While the service is down, fail at once instead of waiting for its restart.
  defaults: { waitForReady: false },
});

const server = createServer({
  identify: ({ metadata }) => sessions.get(metadata.text("authorization")),
  publicMethods: ["declared"],
});
// The inventory service gets only the user, and none of the caller's headers.
server.handle(PublicShop, forward(inventory, PublicShop, { metadata: userMetadata }));

const document = toOpenApi([PublicShop], { title: "Shop", servers: ["/rpc"] });
document.components["securitySchemes"] = { token: { type: "http", scheme: "bearer" } };
document["security"] = [{ token: [] }];

const pathOf = (module: string) => fileURLToPath(new URL(".", import.meta.resolve(module)));

const rpc = httpHandler(server);
const app = express();
// Mount Pipit before any body parser, which would consume the request.
app.use("/rpc", rpc.node);
app.get("/openapi.json", (_request, response) => response.json(document));
app.use("/swagger-ui", express.static(pathOf("swagger-ui-dist")));
app.get("/", (_request, response) => response.sendFile("index.html", { root: import.meta.dirname }));

const listener = app.listen(Number(process.env.PORT ?? 3000), "127.0.0.1", (error) => {
  if (error) throw error;
  console.log(`Listening on port ${(listener.address() as AddressInfo).port}`);
});

manageShutdown(rpc, listener);
shutdownOnSignals(server, { onClosed: () => inventory.close() });
