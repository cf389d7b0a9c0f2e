import { type IncomingMessage, request } from "node:http";
import type { SimulatedHost } from "@pipit/simulation";
// oxlint-disable-next-line no-restricted-imports -- the package does not export its adapter for node:http
import { toSocket } from "../../../packages/http/src/support/to-socket.ts";
import { type Environment, port } from "./environment.ts";
import type { Tier } from "./scenario.ts";

type Fetch = (path: string, init: RequestInit) => Promise<Response>;

/** A `fetch` over the simulated network. Each request connects to a random host, as through a TCP load balancer. */
export function simulatedFetch({ clock, random }: Environment, from: SimulatedHost, { hosts }: Tier): Fetch {
  return async (path, init) => {
    const signal = init.signal as AbortSignal;
    const host = hosts[random.u32() % hosts.length];
    const socket = toSocket(await from.connect(`${host}:${port}`, { signal, clock }));
    // A client of the peer release passes a `Headers` object.
    const headers = Object.fromEntries(new Headers(init.headers));
    const options = { method: init.method, host, path, headers, signal };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request({ ...options, createConnection: () => socket }, resolve)
        .on("error", reject)
        .end(init.body);
    });
    const chunks = (await response.toArray()) as Buffer[];
    return new Response(Buffer.concat(chunks), {
      status: response.statusCode as number,
      headers: response.headers as Record<string, string>,
    });
  };
}
