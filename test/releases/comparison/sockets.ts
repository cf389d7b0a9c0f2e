import { createClient, createServer, type Server, type Service, tcp } from "pipit";
import { http } from "pipit/http";
import { createFetchClient, type FetchClient, webSocket } from "pipit/http/client";
import type { Observations, Program } from "./program.ts";

/** Long enough for a busy machine. */
export const timeoutMs = 120_000;

const transports = {
  native: { scheme: "", create: tcp },
  WebSocket: { scheme: "ws://", create: webSocket },
  HTTP: { scheme: "http://", create: http },
};

/** A program for real sockets, with each kind of client. Its observations must not depend on time. */
export function overSockets<S extends Service>(
  contract: S,
  implement: (server: Server) => (client: FetchClient<S>) => Promise<Observations>,
): Program {
  const over = (name: keyof typeof transports | "fetch") => async (): Promise<Observations> => {
    const server = createServer({ onError() {} });
    const observe = implement(server);
    const { port } = await server.listen({ transport: name === "native" ? tcp() : http({ webSocket: true }) });
    const address = `127.0.0.1:${port}`;
    try {
      if (name === "fetch") return await observe(createFetchClient(contract, { url: `http://${address}`, timeoutMs }));
      const { scheme, create } = transports[name];
      await using client = createClient({ target: scheme + address, transport: create(), defaults: { timeoutMs } });
      return await observe(client.service(contract) as unknown as FetchClient<S>);
    } finally {
      await server.close({ graceMs: 0 });
    }
  };
  return { native: over("native"), WebSocket: over("WebSocket"), HTTP: over("HTTP"), fetch: over("fetch") };
}
