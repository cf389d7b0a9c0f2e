import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
// Not by name, since releases before 1.6 load this file too, and lack `forward`.
import * as pipit from "pipit";
import { http } from "pipit/http";
import { createFetchClient, type FetchClient } from "pipit/http/client";
import { itemsOf, type Observations, type Program, replyOrCode } from "./program.ts";
import { overSockets, timeoutMs } from "./sockets.ts";

const { createClient, createServer, message, RpcError, serverStream, service, string, unary } = pipit;
const host = "127.0.0.1";
const Orders = service("compared.Orders", {
  find: unary(string, string, { errors: { archived: message({ year: string }) } }),
  watch: serverStream(string, string),
});

function createBackend(): pipit.Server {
  return createServer({ onError() {} }).handle(Orders, {
    find(id, { error, metadata, replyMetadata, trailers }) {
      if (id === "old") throw error("archived", { year: "1999" });
      if (id === "missing") throw new RpcError("not_found", "No such order");
      if (id === "broken") throw new RpcError("internal", "A secret address");
      replyMetadata.set("x-version", "3");
      trailers.set("x-cost", "5");
      if (id === "foreign") replyMetadata.set("x-city", "北京");
      if (id === "shared") replyMetadata.set("access-control-allow-origin", "*");
      return `${id} for ${metadata.text("x-user")} as ${metadata.text("x-role") ?? "customer"}`;
    },
    *watch(id) {
      yield id;
      throw new RpcError("unavailable", "Shutting down");
    },
  });
}

async function endOf(call: (options: pipit.CallOptions) => PromiseLike<unknown>): Promise<pipit.CallEnd> {
  return new Promise((onEnd) => void replyOrCode(call({ onEnd })));
}

const forwardedCalls = overSockets(Orders, (gateway) => async (orders) => {
  await using backend = createBackend();
  await using client = createClient({ target: `${host}:${(await backend.listen()).port}` });
  const options = { metadata: () => ({ "x-user": "ada" }), subscriptions: ["watch"] } as const;
  gateway.handle(Orders, pipit.forward(client, Orders, options));
  return await observeGateway(orders);
});

function forwardedOverFetch(replyMetadata?: readonly string[]): Program {
  return overSockets(Orders, (gateway) => async (orders) => {
    await using backend = createBackend();
    const { port } = await backend.listen({ transport: http() });
    const client = createFetchClient(Orders, { url: `http://${host}:${port}`, timeoutMs });
    gateway.handle(Orders, pipit.forward(client, Orders, { metadata: () => ({ "x-user": "ada" }), replyMetadata }));
    return await observeGateway(orders);
  });
}

async function observeGateway(orders: FetchClient<typeof Orders>): Promise<Observations> {
  const find = (id: string): Promise<pipit.CallEnd> => endOf(({ onEnd }) => orders.find(id, { onEnd }));
  const { metadata, trailers } = await find("7");
  const { error: declared } = await find("old");
  const { error: answer } = await find("missing");
  const { error: fault } = await find("broken");
  return {
    "with forged metadata": await orders.find("7", { metadata: { "x-user": "bob", "x-role": "admin" } }),
    "reply metadata": [metadata?.text("x-version"), trailers?.text("x-cost")],
    "a declared error": [declared?.code, declared?.error, declared?.data],
    "an answer": [answer?.code, answer?.handled, answer?.serverMessage],
    "a fault": [fault?.code, fault?.handled, fault?.message.includes("secret")],
    "with Chinese reply metadata": (await find("foreign")).error?.code ?? "ok",
    "a subscription": await itemsOf(orders.watch("7")),
  };
}

const proxyErrorPage = overSockets(Orders, (gateway) => async (orders) => {
  const proxy = createHttpServer((_, response) => {
    response.writeHead(403, { "content-type": "application/json" }).end('{"message":"A secret address"}');
  });
  await once(proxy.listen(0, host), "listening");
  try {
    const target = `http://${host}:${(proxy.address() as AddressInfo).port}`;
    await using client = createClient({ target, transport: http() });
    gateway.handle(Orders, pipit.forward(client, Orders));
    const { error } = await endOf(({ onEnd }) => orders.find("7", { onEnd }));
    return { code: error?.code, "the caller reads the page": error?.message.includes("secret") };
  } finally {
    proxy.close().closeAllConnections();
  }
});

async function backendCorsHeader(): Promise<Observations> {
  const origin = "https://shop.test";
  await using backend = createBackend();
  await using client = createClient({ target: `${host}:${(await backend.listen()).port}`, defaults: { timeoutMs } });
  await using gateway = createServer().handle(Orders, pipit.forward(client, Orders));
  const { port } = await gateway.listen({ transport: http({ origins: [origin] }) });
  const request = { method: "POST", headers: { "content-type": "application/json", origin }, body: '"shared"' };
  const response = await fetch(`http://${host}:${port}/compared.Orders/find`, request);
  return {
    reply: await response.json(),
    "only the gateway's origin is allowed": response.headers.get("access-control-allow-origin") === origin,
  };
}

/** Programs about `forward`. */
export const gatewayPrograms: Readonly<Record<string, Program>> = {
  "forwarded calls": forwardedCalls,
  "a JSON error page behind a gateway": proxyErrorPage,
  "a CORS header behind a gateway": { fetch: backendCorsHeader },
};

/** Programs about `forward` with a fetch client. */
export const fetchGatewayPrograms: Readonly<Record<string, Program>> = {
  "calls forwarded over fetch": forwardedOverFetch(),
  "calls forwarded over fetch, with a list of reply metadata": forwardedOverFetch(["X-Cost"]),
};
