// A backend, a gateway that forwards over fetch, and their caller. Each line of input is an `AlbumCommand`.
import { createInterface } from "node:readline";
import {
  channel,
  createServer,
  forward,
  memoryReplyStore,
  resumeStream,
  type RpcError,
  serverStream,
  service,
  unary,
} from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import * as z from "zod";

/** A server prints its URL, and a caller its results. */
export type AlbumCommand =
  { readonly role: "backend" } | { readonly role: "gateway" | "uploader" | "subscriber"; readonly url: string };

const Album = service("earlier.Album", {
  add: unary(z.object({ photo: z.file() }), z.string(), { idempotency: "once" }),
  watch: serverStream(z.number(), z.number(), { subscription: true }),
});
const timeoutMs = 120_000;
/** Longer than any test, so that only the flag ends a subscription. */
const graceMs = 3_600_000;

/** The backend identifies nobody, so only the keys that gateways send keep two users apart. */
async function startBackend(port = 0): Promise<string> {
  let runs = 0;
  const backend = createServer({ replyStore: memoryReplyStore() }).handle(Album, {
    add: async ({ photo }) => `run ${++runs}: ${photo.name}, ${photo.type}, ${await photo.text()}`,
    async *watch(last, { signal }) {
      yield last + 1;
      if (last === 0) void backend.close({ graceMs }).then(() => startBackend(address.port));
      yield* channel<number>({ signal });
    },
  });
  const address: { readonly port?: number | undefined } = await backend.listen({ port, transport: http() });
  return `http://127.0.0.1:${address.port}`;
}

async function startGateway(url: string): Promise<string> {
  const backend = createFetchClient(Album, { url, timeoutMs, retry: { sharedReplyStore: true } });
  const gateway = createServer({ identify: ({ metadata }) => metadata.text("x-user"), onError() {} });
  const { port } = await gateway.handle(Album, forward(backend, Album)).listen({ transport: http() });
  return `http://127.0.0.1:${port}`;
}

async function upload(url: string): Promise<string[]> {
  const album = createFetchClient(Album, { url, timeoutMs });
  const idempotencyKey = "0b9f6c1e-52d7-4a83-9e41-7c3d5a8f2b60";
  const photo = new File(["🐦"], "Grüße.png", { type: "image/png" });
  const add = (user: string): Promise<string> =>
    album.add({ photo }, { idempotencyKey, metadata: { "x-user": user } }).catch(({ code }: RpcError) => code);
  return [await add("ada"), await add("bob")];
}

/** Reads two items, between which the backend restarts. */
async function subscribe(url: string): Promise<number[]> {
  const album = createFetchClient(Album, { url, headers: { "x-user": "ada" } });
  const items: number[] = [];
  for await (const item of resumeStream(album.watch, (last) => last ?? 0, { backoff: { baseMs: 10 } })) {
    if (items.push(item) === 2) break;
  }
  return items;
}

const roles = { gateway: startGateway, uploader: upload, subscriber: subscribe };
console.log("0");
for await (const line of createInterface(process.stdin)) {
  const command = JSON.parse(line) as AlbumCommand;
  console.log(JSON.stringify(await (command.role === "backend" ? startBackend() : roles[command.role](command.url))));
}
process.exit();
