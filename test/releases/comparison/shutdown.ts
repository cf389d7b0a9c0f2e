import { EventEmitter, once } from "node:events";
import { createServer as createHttpServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { createClient, createServer, RpcError, serverStream, service, string, unary } from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import type { Observations, Program } from "./program.ts";
import { timeoutMs } from "./sockets.ts";

const host = "127.0.0.1";
const Feed = service("compared.Feed", { watch: serverStream(string, string), find: unary(string, string) });

/** An HTTP/1.1 proxy that passes on a lost connection, and emits how each response has ended, under its path. */
function createProxy(port: number, endings: EventEmitter) {
  return createHttpServer((incoming, outgoing) => {
    const { method, url: path = "", headers } = incoming;
    const cut = (ending: string): void => {
      endings.emit(path, ending);
      outgoing.destroy();
    };
    const upstream = request({ host, port, method, path, headers, agent: false }, (response) => {
      upstream.off("error", onNoResponse).on("error", () => cut("cut"));
      response.on("error", () => cut("cut")).on("end", () => endings.emit(path, "complete"));
      response.pipe(outgoing.writeHead(response.statusCode as number, response.headers));
    });
    const onNoResponse = (): void => cut("no response");
    incoming.pipe(upstream.on("error", onNoResponse));
  });
}

async function failureOf(call: PromiseLike<unknown>): Promise<unknown> {
  try {
    return await call;
  } catch (error) {
    const { code, handled } = RpcError.from(error);
    return { code, handled };
  }
}

async function openCalls(clientKind: "fetch" | "HTTP"): Promise<Observations> {
  let onFind: () => void;
  const finding = new Promise<void>((resolve) => (onFind = resolve));
  const server = createServer().handle(Feed, {
    async *watch(_, { signal }) {
      yield "first";
      await once(signal, "abort");
    },
    async find(_, { signal }) {
      onFind();
      await once(signal, "abort");
      return "late";
    },
  });
  const endings = new EventEmitter();
  const proxy = createProxy((await server.listen({ transport: http() })).port, endings);
  await once(proxy.listen(0, host), "listening");
  try {
    const url = `http://${host}:${(proxy.address() as AddressInfo).port}`;
    await using client = createClient({ target: url, transport: http() });
    const feed = clientKind === "fetch" ? createFetchClient(Feed, { url }) : client.service(Feed);
    const items = feed.watch("", { timeoutMs })[Symbol.asyncIterator]();
    await items.next();
    const failures = Promise.all([failureOf(items.next()), failureOf(feed.find("", { timeoutMs }))]);
    await finding;
    const ended = Promise.all([once(endings, "/compared.Feed/watch"), once(endings, "/compared.Feed/find")]);
    await server.close({ graceMs: 10 });
    const [stream, unaryCall] = await failures;
    const [[streamEnding], [unaryEnding]] = await ended;
    return {
      "the stream's error": stream,
      "the unary call's error": unaryCall,
      "the stream's response at the proxy": streamEnding,
      "the unary call's response at the proxy": unaryEnding,
    };
  } finally {
    proxy.close().closeAllConnections();
  }
}

/** Programs about the end of a graceful shutdown. */
export const shutdownPrograms: Readonly<Record<string, Program>> = {
  "calls that outlast the grace period": { fetch: () => openCalls("fetch"), HTTP: () => openCalls("HTTP") },
};
