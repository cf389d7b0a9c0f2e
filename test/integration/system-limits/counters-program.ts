// Makes 60 calls over the protocol in its argument, ten at a time. Prints what the caller and the handlers saw.
import { EventEmitter, once } from "node:events";
import { createClient, createServer } from "pipit";
import { Echo, Events, host, type Protocol, timeoutMs, transports } from "./protocols.ts";

const transport = transports[process.argv[2] as Protocol];
const isOneway = process.argv[3] === "oneway";
const peers = new Set<string>();
const received = new EventEmitter();
let runs = 0;

const server = createServer({ overloadProtection: false }).handle(Echo, {
  echo(request, { peer }) {
    runs++;
    peers.add(peer.address);
    return request;
  },
});
if (isOneway) {
  server.handle(Events, {
    record(text, { peer }) {
      runs++;
      peers.add(peer.address);
      received.emit(text);
    },
  });
}
const { port } = await server.listen({ host, transport: transport() });
const client = createClient({ target: `${host}:${port}`, transport: transport(), defaults: { timeoutMs } });

async function call(text: string): Promise<string> {
  if (!isOneway) return (await client.service(Echo).echo({ text })).text;
  const arrived = once(received, text, { signal: AbortSignal.timeout(timeoutMs) });
  await Promise.all([arrived, client.service(Events).record(text)]);
  return text;
}

const results: string[] = [];
while (results.length < 60) {
  const texts = Array.from({ length: 10 }, (_, i) => String(results.length + i));
  results.push(...(await Promise.all(texts.map(call))));
}
await client.close();
await server.close();
console.log(JSON.stringify({ results, runs, reconnects: peers.size > 1 }));
