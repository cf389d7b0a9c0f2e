// A program that calls a server whose errors are small on the wire and huge when parsed. Prints how each call failed.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createClient, type RpcError, serverStream, service, string, struct, unary } from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";

const Text = struct({ text: string });
const Echo = service("test.Echo", { say: unary(Text, Text), list: serverStream(Text, Text) });
const json = Buffer.from(`{"code":"not_found","details":[${"{},".repeat(1_300_000)}{}]}`);

const [endStream, heartbeat] = [2, 4];
/** The flags of the envelope that carries the JSON in a stream. */
let flags = 0;
const server = createServer((request, response) => {
  request.resume();
  if (request.url?.endsWith("/say"))
    return void response.writeHead(404, { "content-type": "application/json" }).end(json);
  const prefix = Buffer.from([flags, 0, 0, 0, 0]);
  prefix.writeUInt32BE(json.length, 1);
  const type = "application/connect+json; heartbeat=1; metadata=late";
  response.writeHead(200, { "content-type": type }).end(Buffer.concat([prefix, json]));
});
await once(server.listen(0, "127.0.0.1"), "listening");
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

const report = (error: RpcError): void => console.log(`${error.code}: ${error.message}`);
const options = { timeoutMs: 120_000 };
const client = createClient({ target: url, transport: http() });
for (const echo of [client.service(Echo), createFetchClient(Echo, { url })]) {
  await echo.say({ text: "" }, options).catch(report);
  for (flags of [endStream, heartbeat])
    await echo.list({ text: "" }, options)[Symbol.asyncIterator]().next().catch(report);
}
await client.close();
server.close().closeAllConnections();
