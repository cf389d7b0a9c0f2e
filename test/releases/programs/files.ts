// A backend that takes a file, a gateway that forwards with `createClient`, and their caller. Each line of input is a `FilesCommand`.
import { createInterface } from "node:readline";
import { any, createClient, createServer, forward, memoryReplyStore, type RpcError, service, tcp, unary } from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import * as z from "zod";

/** A server prints its address, a caller its reply or error code, and a reader what the stored bytes decode to. */
export type FilesCommand =
  | { readonly role: "backend" }
  | { readonly role: "gateway" | "caller"; readonly target: string; readonly over: "tcp" | "http" | "fetch" }
  | { readonly role: "reader"; readonly hex: string };

const Album = service("earlier.Files", {
  add: unary(z.object({ photo: z.file() }), z.string(), { idempotency: "once", timeoutMs: 120_000 }),
});
const options = () => ({ identify: () => "ada", replyStore: memoryReplyStore(), onError() {} });

async function listen(server: ReturnType<typeof createServer>): Promise<string> {
  return `127.0.0.1:${(await server.listen({ transport: [tcp(), http()] })).port}`;
}

async function run(command: FilesCommand): Promise<unknown> {
  if (command.role === "reader") {
    const value = any.decode(Buffer.from(command.hex, "hex")) as object;
    return [value.constructor.name, Buffer.from(any.encode(value)).toString("hex")];
  }
  if (command.role === "backend") {
    let runs = 0;
    const add = async ({ photo }: { photo: File }) =>
      `run ${++runs}: ${photo.name}, ${photo.type}, ${await photo.text()}`;
    return listen(createServer(options()).handle(Album, { add }));
  }
  const { role, target, over } = command;
  const client = createClient({
    target,
    transport: over === "tcp" ? tcp() : http(),
    retry: { sharedReplyStore: true },
  });
  if (role === "gateway") return listen(createServer(options()).handle(Album, forward(client, Album)));
  const album = over === "fetch" ? createFetchClient(Album, { url: `http://${target}` }) : client.service(Album);
  const photo = new File(["🐦"], "Grüße.png", { type: "image/png" });
  const idempotencyKey = "0b9f6c1e-52d7-4a83-9e41-7c3d5a8f2b60";
  return album.add({ photo }, { idempotencyKey }).catch(({ code }: RpcError) => code);
}

console.log("0");
for await (const line of createInterface(process.stdin))
  console.log(JSON.stringify(await run(JSON.parse(line) as FilesCommand)));
process.exit();
