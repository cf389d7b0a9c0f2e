// A program that calls a server whose errors and trailers are small on the wire and huge when decoded.
// Prints how each call ended, as a line of JSON.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createClient, type RpcError, serverStream, service, string, struct, unary } from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";

const Text = struct({ text: string });
const Echo = service("test.Echo", { say: unary(Text, Text), list: serverStream(Text, Text) });
const bodies = {
  details: () => `{"code":"not_found","details":[${"{},".repeat(1_300_000)}{}]}`,
  commas: () => `{"metadata":{"a-bin":["${"a,".repeat(2_000_000)}"]}}`,
  binaries: () => `{"metadata":{"a-bin":[${`"${",".repeat(63)}",`.repeat(60_000)}""]}}`,
  values: () => `{"metadata":{"a":[${'"",'.repeat(1_300_000)}""]}}`,
  "long name": () => `{"metadata":{"${"A".repeat(1_000_000)}":[${'"",'.repeat(1000)}""]}}`,
};
const envelopeFlags = { "last envelope": 2, heartbeat: 4 };

let json = Buffer.from(bodies.details());
let flags = 0;
const server = createServer((request, response) => {
  request.resume();
  if (request.url?.endsWith("/say"))
    return void response.writeHead(403, { "content-type": "application/json", "retry-after": "7" }).end(json);
  const prefix = Buffer.from([flags, 0, 0, 0, 0]);
  prefix.writeUInt32BE(json.length, 1);
  const type = "application/connect+json; heartbeat=1; metadata=late";
  response.writeHead(200, { "content-type": type }).end(Buffer.concat([prefix, json]));
});
// On a slow machine, the server would close an idle connection just as it is reused.
server.keepAliveTimeout = 0;
await once(server.listen(0, "127.0.0.1"), "listening");
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

async function report(name: string, call: Promise<unknown>): Promise<void> {
  const { code, message, retryAfterMs } = (await call.catch((error: unknown) => error)) as RpcError;
  console.log(JSON.stringify({ name, code, message, retryAfterMs }));
}

const request = [{ text: "" }, { timeoutMs: 120_000 }] as const;
const client = createClient({ target: url, transport: http() });
const callers = Object.entries({ "http()": client.service(Echo), fetch: createFetchClient(Echo, { url }) });
for (const [caller, echo] of callers) await report(`${caller}: error`, echo.say(...request));
for (const [shape, body] of Object.entries(bodies)) {
  json = Buffer.from(body());
  for (const [envelope, value] of Object.entries(envelopeFlags)) {
    flags = value;
    for (const [caller, echo] of callers) {
      const items = echo.list(...request)[Symbol.asyncIterator]();
      await report(`${caller}: ${envelope} with ${shape}`, items.next());
    }
  }
}
await client.close();
server.close().closeAllConnections();
