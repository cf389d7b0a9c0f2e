// Calls each method of web.ts for each line of input, which is a `WebCommand`, and prints the results.
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { isDeepStrictEqual } from "node:util";
import { createClient, type PipitClient, type RpcError } from "pipit";
import { http } from "pipit/http";
import { createFetchClient, type FetchClient, webSocket } from "pipit/http/client";
import { udp } from "pipit/transport-udp";
import { Feed, order, udpKey, Uploads, Web } from "./web.ts";

export interface WebCommand {
  readonly transport: "fetch" | keyof typeof clients;
  readonly port: number;
  /** Reads only a stream that is quiet for this long. */
  readonly quietMs?: number;
  /** Sends only a partial update with an undefined property. */
  readonly isPatch?: boolean;
  /** Sends only streams of requests. */
  readonly isUpload?: boolean;
}

const clients = {
  "HTTP/1.1": (address) => createClient({ target: `http://${address}`, transport: http() }),
  "HTTP/2": (address) => createClient({ target: `http://${address}`, transport: http({ httpVersion: "2" }) }),
  WebSocket: (address) => createClient({ target: `ws://${address}`, transport: webSocket() }),
  UDP: (target) => createClient({ target, transport: udp() }),
  "encrypted UDP": (target) => createClient({ target, transport: udp({ keys: [udpKey] }) }),
} satisfies Record<string, (address: string) => PipitClient>;

async function callAll(web: FetchClient<typeof Web>, feed: FetchClient<typeof Feed> | undefined): Promise<object> {
  const describe = ({ code, error, data }: RpcError) => ({ code, error, data });
  const echoed = await web.echo(order);
  const signup = { name: "Åda", day: "2030-01-31T12:00:00.000Z", visits: "12" };
  const key = { idempotencyKey: randomUUID() };
  await web.note("noted");
  const items: number[] = [];
  for await (const item of feed?.count(3) ?? []) items.push(item);
  return {
    echo: isDeepStrictEqual({ ...echoed, photo: Uint8Array.from(echoed.photo) }, order),
    signUp: await web.signUp(signup),
    invalid: await web.signUp({ ...signup, name: "" }).catch(describe),
    untyped: await web.untyped({ list: [1, "two", null], day: signup.day }),
    refuse: await web.refuse("").catch(describe),
    greet: await web.greet("Hello", { metadata: { user: "ada" } }),
    once: (await web.once("", key)) === (await web.once("", key)),
    noted: await web.noted(""),
    items,
  };
}

async function readQuiet(feed: FetchClient<typeof Feed>, ms: number): Promise<object> {
  const seen: unknown[] = [];
  for await (const item of feed.quiet(ms, { onMetadata: (all) => void seen.push(all.get("waited")) })) seen.push(item);
  return seen;
}

/** The first upload is longer than a client holds for resending. */
async function upload(client: PipitClient): Promise<object> {
  const { size, echo } = client.service(Uploads);
  const results = [await size(Array.from({ length: 30 }, () => "x".repeat(100_000)))];
  for await (const number of echo([1, 2, 3])) results.push(number);
  return results;
}

const patch = { name: "Åda", day: undefined };

async function run({ transport, port, quietMs, isPatch, isUpload }: WebCommand): Promise<object> {
  const address = `127.0.0.1:${port}`;
  if (transport === "fetch") {
    const options = { url: `http://${address}` };
    if (quietMs !== undefined) return readQuiet(createFetchClient(Feed, options), quietMs);
    if (isPatch === true) return createFetchClient(Web, options).keysOf(patch);
    return callAll(createFetchClient(Web, options), createFetchClient(Feed, options));
  }
  await using client = clients[transport](address);
  if (quietMs !== undefined) return await readQuiet(client.service(Feed), quietMs);
  if (isUpload === true) return await upload(client);
  if (isPatch === true) return await client.service(Web).keysOf(patch);
  return await callAll(client.service(Web), transport.endsWith("UDP") ? undefined : client.service(Feed));
}

console.log("0");
for await (const line of createInterface(process.stdin)) {
  const result = await run(JSON.parse(line) as WebCommand).catch((error: unknown) => ({ thrown: String(error) }));
  console.log(JSON.stringify(result));
}
