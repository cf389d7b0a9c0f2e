import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, connect, createServer as createTcpServer, type Server } from "node:net";
import { array, checked, createClient, createServer, RpcError, service, string, struct, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import { parseProto } from "pipit/protobuf";
import { z } from "zod";
import { type Observations, type Program, replyOrCode } from "./program.ts";
import { timeoutMs } from "./sockets.ts";

const host = "127.0.0.1";

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, host), "listening");
  return `${host}:${(server.address() as AddressInfo).port}`;
}

/** The payload size of each HEADERS frame in the bytes that an HTTP/2 server has sent (RFC 9113, section 4.1). */
function headerSizes(sent: Buffer): number[] {
  const sizes: number[] = [];
  for (let at = 0; at + 9 <= sent.length; at += 9 + sent.readUIntBE(at, 3)) {
    if (sent[at + 3] === 1) sizes.push(sent.readUIntBE(at, 3));
  }
  return sizes;
}

async function manyIssues(): Promise<Observations> {
  const proto = parseProto(`syntax = "proto3"; package compared;
    message Row { string email = 1; string name = 2; }
    message Rows { repeated Row rows = 1; }
    service Import { rpc Add(Rows) returns (Rows); }`);
  const Rows = struct({ rows: array(struct({ email: string, name: string })) });
  const rules = z.object({ rows: z.array(z.object({ email: z.email(), name: z.string().min(1) })) });
  const Import = service("compared.Import", { add: unary(checked(Rows, rules), Rows) });
  await using server = createServer().handle(Import, { add: (rows) => rows });
  const { port } = await server.listen({ transport: grpc({ proto }) });

  const sent: Buffer[] = [];
  await using relay = createTcpServer((downstream) => {
    const upstream = connect(port, host).on("data", (chunk: Buffer) => sent.push(chunk));
    upstream.on("error", () => downstream.destroy()).pipe(downstream);
    downstream.on("error", () => upstream.destroy()).pipe(upstream);
  });
  await using client = createClient({ target: await listen(relay), transport: grpc({ proto }) });
  const rows = Array.from({ length: 30 }, () => ({ email: "x", name: "" }));
  const result = await replyOrCode(client.service(Import).add({ rows }, { timeoutMs }));
  return { result, "its headers fit into 4 KiB": headerSizes(Buffer.concat(sent)).every((size) => size < 4096) };
}

async function rewordedError(backendClient: "fetch" | "HTTP"): Promise<Observations> {
  const Stock = service("compared.Stock", { find: unary(string, string) });
  await using proxy = createHttpServer((_, response) => {
    response.writeHead(502, { "content-type": "text/html", "set-cookie": "gateway=secret", "x-upstream": "secret" });
    response.end("Bad gateway");
  });
  const url = `http://${await listen(proxy)}`;
  await using client = createClient({ target: url, transport: http() });
  const backend = backendClient === "fetch" ? createFetchClient(Stock, { url }) : client.service(Stock);
  const reword = (error: RpcError): never => {
    throw RpcError.with(error, "Stock is unavailable", {});
  };
  await using server = createServer().handle(Stock, {
    find: (item) => backend.find(item, { timeoutMs }).catch(reword),
  });
  const { port } = await server.listen({ transport: http() });

  const request = { method: "POST", headers: { "content-type": "application/json" }, body: '"tea"' };
  const response = await fetch(`http://${host}:${port}/compared.Stock/find`, request);
  return {
    status: response.status,
    "the caller gets the new message": (await response.text()).includes("Stock is unavailable"),
    "the caller gets the proxy's headers": [...response.headers.values()].some((value) => value.includes("secret")),
  };
}

/** Programs about what a proxy receives from a server, and what a server passes on from a proxy. */
export const proxyPrograms: Readonly<Record<string, Program>> = {
  "an error with many validation issues": { gRPC: manyIssues },
  "a reworded error of a backend's proxy": { fetch: () => rewordedError("fetch"), HTTP: () => rewordedError("HTTP") },
};
