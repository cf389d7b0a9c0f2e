/** The table of JSON calls. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { certificateFiles } from "../support/certificate.ts";
import type { Row, Table } from "../support/command.ts";
import type { RunningSide, Side } from "../support/compare.ts";
import { sideOf } from "../support/processes.ts";
import { versionsOf } from "../support/version.ts";
import { http2Load, postOverHttp2 } from "./http2-load.ts";
import { httpLoad, type Post } from "./load.ts";
import { startServer } from "./programs.ts";
import { type Exchange, exchanges } from "./requests.ts";
import type { SystemName } from "./server.ts";

type MethodName = keyof typeof exchanges;

const systems: Readonly<Record<string, SystemName>> = {
  "Pipit, with a `struct`": "pipit-struct",
  "Pipit, with Zod": "pipit-zod",
  "Pipit, with Zod, mounted in Hono": "pipit-hono",
  "node:http": "node",
  Fastify: "fastify",
  Hono: "hono",
  Connect: "connect",
  tRPC: "trpc",
};

/** What Chromium sends with a `fetch` from a page of the same origin, apart from `origin`. */
const browserHeaders = {
  "content-type": "application/json",
  "user-agent": "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36",
  "sec-ch-ua": '"Chromium";v="140", "Not=A?Brand";v="24"',
  "sec-ch-ua-mobile": "?0",
  "sec-ch-ua-platform": '"Linux"',
  "sec-fetch-site": "same-origin",
  "sec-fetch-mode": "cors",
  "sec-fetch-dest": "empty",
  accept: "*/*",
  "accept-language": "en-US,en;q=0.9",
  referer: "http://127.0.0.1/",
  // No `accept-encoding`: connect-node alone would compress the larger reply.
};

/** The systems that also run over HTTP/2 with TLS. Hono does so on node:http2. */
const http2Systems: readonly SystemName[] = ["pipit-struct", "pipit-zod", "pipit-hono", "hono"];

/** A tiny call and one of 1 kB over HTTP/1.1, and the larger one as a browser sends it to an https address. */
export const calls: Table = {
  rows: {
    hello: rowOf("tiny", "hello"),
    echo: rowOf("1 kB", "echo"),
    http2: rowOf("1 kB over HTTP/2 with TLS", "echo", true),
  },
  versions: () => versionsOf("fastify", "hono", "@hono/node-server", "@connectrpc/connect-node", "@trpc/server", "zod"),
  rounds: 4,
};

function rowOf(title: string, method: MethodName, isHttp2 = false): Row {
  const sides = Object.entries(systems)
    .filter(([, system]) => !isHttp2 || http2Systems.includes(system))
    .map(([name, system]): [string, Side] => [name, (checkout) => start(system, method, isHttp2, checkout)]);
  // tRPC's time varies by a quarter between runs of 4,000 calls.
  return { title, warmUp: 24_000, slice: 768, sides: Object.fromEntries(sides) };
}

async function start(
  system: SystemName,
  method: MethodName,
  isHttp2: boolean,
  checkout: string | undefined,
): Promise<RunningSide> {
  const tls = isHttp2 ? await certificateFiles() : undefined;
  const server = await startServer("server", tls ? [system, tls.certificate, tls.key] : [system], checkout);
  const ca = tls && readFileSync(tls.certificate);
  const origin = `${tls ? "https" : "http"}://127.0.0.1:${server.port}`;
  const [url, headers] = [`${origin}/bench.Bench/${method}`, { ...browserHeaders, origin }];
  const post = (body: string): Promise<Response> =>
    ca ? postOverHttp2({ url, headers, body }, ca) : fetch(url, { method: "POST", headers, body });
  if (system !== "node") {
    const { status } = await post(JSON.stringify({ ...exchanges[method][0]?.request, name: {}, customer: {} }));
    assert.equal(status, 400, `${system} must reject an invalid request`);
  }
  const verified = async ({ request, reply }: Exchange): Promise<Post> => {
    const body = JSON.stringify(request);
    const answer = await (await post(body)).text();
    assert.deepEqual(
      JSON.parse(answer),
      system === "trpc" ? { result: { data: reply } } : reply,
      `${system}: ${answer}`,
    );
    return { url, headers, body, replyBytes: Buffer.byteLength(answer) };
  };
  const posts = await Promise.all(exchanges[method].map(verified));
  return sideOf(ca ? http2Load(posts, 64, ca) : httpLoad(posts, 64), [server]);
}
