// Serves web.ts on a port for HTTP and WebSocket, mounted in node:http, and over UDP. Prints the ports.
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { channel, createServer } from "pipit";
import { http, httpHandler } from "pipit/http";
import { memoryReplyStore } from "pipit/server";
import { udp } from "pipit/transport-udp";
import { Feed, udpKey, Uploads, Web } from "./web.ts";

export type Ports = Readonly<Record<"http" | "mounted" | "udp" | "encryptedUdp", number>>;

const notes = channel<string>();
const noted = notes[Symbol.asyncIterator]();
let runs = 0;
// A mounted server is exposed.
const server = createServer({ replyStore: memoryReplyStore(), identify: () => "ada", strict: { except: ["schemas"] } })
  .handle(Web, {
    echo: (order) => order,
    signUp: ({ name, day, visits }) => ({ name, day, visits: `${visits}n`, passwordHash: "stripped" }),
    untyped: (value) => value,
    keysOf: (patch) => Object.keys(patch),
    refuse(_, { error }) {
      throw error("soldOut", { left: 3 }, { message: "Sold out" });
    },
    greet: (greeting, { metadata }) => `${greeting}, ${metadata.text("user")}`,
    once: () => ++runs,
    note: (text) => notes.send(text),
    noted: async () => String((await noted.next()).value),
  })
  .handle(Uploads, {
    async size(chunks) {
      let size = 0;
      for await (const chunk of chunks) size += chunk.length;
      return size;
    },
    echo: (numbers) => numbers,
  })
  .handle(Feed, {
    count: (to) => Array.from({ length: to }, (_, index) => index + 1),
    async *quiet(ms, { replyMetadata }) {
      await sleep(ms);
      replyMetadata.set("waited", "yes");
      yield ms;
    },
  });

const handler = httpHandler(server);
const outer = createHttpServer(handler.node).on("upgrade", handler.upgrade).listen(0, "127.0.0.1");
await once(outer, "listening");
const ports: Ports = {
  http: (await server.listen({ transport: http({ webSocket: true }) })).port,
  mounted: (outer.address() as AddressInfo).port,
  udp: (await server.listen({ transport: udp() })).port,
  encryptedUdp: (await server.listen({ transport: udp({ keys: [udpKey] }) })).port,
};
console.log(JSON.stringify(ports));
